// SPDX-License-Identifier: BSD-3-Clause
#include "row_sender.hpp"

#include "bulwark/actors/simulated_process.hpp"

namespace bulwark::consensus::rows {

void row_sender::read(const peer_snapshot_read& request, callback reply) {
  waiting_.push_back({request, std::move(reply)});
  if (waiting_.size() == 1) advance();
}

void row_sender::on_log_read(const peer_log_read& report) {
  if (hold_) hold_->on_log_read(report.peer, report.first, calls_.now());
}

void row_sender::check_hold() {
  if (hold_ && hold_->has_expired(calls_.context().applied_bytes, calls_.now())) end_export();
}

void row_sender::end_export() {
  hold_.reset();
  calls_.release(std::exchange(export_, nullptr));
}

void row_sender::advance() {
  if (!calls_.context().pending->loss().empty()) return finish({});  // The peer then asks another node.
  if (!export_) return begin_export();
  hold_->on_measured(export_->id().total, calls_.now());
  if (!export_->is_measured()) return measure();
  send_piece();
}

void row_sender::begin_export() {
  auto wanted = first().piece;
  if (calls_.context().pending->stored().at != slot::none)
    wanted = {.group = wanted.group};  // Only the ID of the newest is needed.
  calls_.ask_log<log_snapshot_part>(wanted, [this](log_snapshot_part found) {
    // Rows that are pinned after a snapshot has been published have all its changes.
    const auto stored = calls_.context().pending->stored();
    if (stored.at == slot::none || found.part.of.at == slot::none) return finish(std::move(found.part));
    export_ = std::make_shared<row_export>(found.part.of, stored.rows, random_bits());
    hold_.emplace(calls_.context().settings.hold, calls_.context().applied_bytes, calls_.now());
    advance();
  });
}

void row_sender::measure() {
  if (const auto offset = export_->id().total; export_->is_in_snapshot(offset)) {
    return read_snapshot(offset, [this](const bytes& piece) {
      export_->measure_snapshot(piece);
      advance();
    });
  }
  calls_.run([source = export_, size = first().piece.bytes_max](row_context&) { source->measure_rows(size); },
             [this] { advance(); });
}

void row_sender::send_piece() {
  const auto id = export_->id();
  const auto offset = first().piece.at == id.at ? first().piece.offset : 0;
  hold_->on_piece(first().peer, offset, calls_.now());
  if (export_->is_in_snapshot(offset))
    return read_snapshot(offset, [this, id, offset](bytes piece) { finish({id, offset, std::move(piece)}); });
  const auto part = std::make_shared<snapshot_part>();
  const auto read_rows = [part, offset, source = export_, request = first()](row_context&) {
    *part = source->read(request.peer, offset, request.piece.bytes_max);
  };
  calls_.run(read_rows, [this, part] { finish(std::move(*part)); });
}

void row_sender::read_snapshot(std::uint64_t offset, const std::function<void(bytes)>& then) {
  const auto expected = export_->snapshot();
  const log_read_snapshot wanted{first().piece.group, expected.at, offset - row_export::header_bytes,
                                 first().piece.bytes_max};
  calls_.ask_log<log_snapshot_part>(wanted, [this, expected, then](log_snapshot_part found) {
    if (export_ && found.part.of == expected && !found.part.data.empty())
      return then(std::move(found.part.data));
    end_export();  // The snapshot has been replaced, or the hold has expired. The peer will ask again.
    finish({});
  });
}

void row_sender::finish(snapshot_part part) {
  waiting_.front().reply({std::move(part)});
  waiting_.pop_front();
  if (!waiting_.empty()) advance();
}

}  // namespace bulwark::consensus::rows
