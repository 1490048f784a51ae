// SPDX-License-Identifier: BSD-3-Clause
#include "row_receiver.hpp"

#include "core/rows/row_export.hpp"
#include "core/rows/row_pages.hpp"

namespace bulwark::consensus::rows {

void row_receiver::write(log_write_snapshot request, const std::function<void(log_snapshot_written)>& reply) {
  if (request.offset == 0) {
    discard();
    if (const auto snapshot_bytes = row_export::read_header(request.piece)) {
      rows_offset_ = row_export::header_bytes + *snapshot_bytes;
      import_ = std::make_shared<row_import>(calls_.context().stored,
                                             calls_.context().settings.budget->commit_bytes());
      return reply({row_export::header_bytes});
    }
  }
  if (!import_) return calls_.ask_log<log_snapshot_written>(std::move(request), reply);
  if (request.offset < rows_offset_) {
    request.offset -= row_export::header_bytes;
    return calls_.ask_log<log_snapshot_written>(std::move(request), [reply](log_snapshot_written written) {
      reply({row_export::header_bytes + written.size});
    });
  }
  if (!is_page(request.piece)) return reply({0});  // The transfer then starts again.
  const auto end = request.offset + request.piece.size();
  calls_.run([target = import_, page = std::make_shared<const bytes>(std::move(request.piece))](
                 row_context&) { target->add(*page); },
             [reply, end] { reply({end}); });
}

void row_receiver::finish(const log_finish_snapshot& request,
                          const std::function<void(log_snapshot_saved)>& reply) {
  const auto publish_snapshot = [this, request, reply] {
    calls_.ask_log<log_snapshot_saved>(request, reply);
  };
  if (!import_) return publish_snapshot();
  // The rows come first, because they may be ahead of the snapshot but never behind it.
  calls_.run([target = std::exchange(import_, nullptr)](row_context&) { target->install(); },
             publish_snapshot);
}

}  // namespace bulwark::consensus::rows
