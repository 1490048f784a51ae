// SPDX-License-Identifier: BSD-3-Clause
#include "table_machine.hpp"

#include "bulwark/actors/core/wire.hpp"

namespace bulwark::consensus::rows {

void table_machine::attach(row_access& rows, std::shared_ptr<storage_status> status) {
  rows_ = &rows;
  status_ = std::move(status);
}

void table_machine::drop_rows() {
  set_sink(&rows_->changes());
  drop_table_rows();
  rows_->commit_soon();
}

bytes table_machine::apply(const bytes& command) {
  if (!rows_) return machine_->apply(command);
  set_sink(&rows_->changes());  // A restore replaces the table.
  auto reply = machine_->apply(command);
  if (!machine_->understands()) {
    rows_->note_skipped_command();
  } else if (const auto size = disk_bytes()) {
    status_->note_used();
    if (shrinking_.needs_commit(*size, status_->is_disk_short)) rows_->commit_soon();
  }
  return reply;
}

bytes table_machine::query(const bytes& question) const {
  auto reply = machine_->query(question);
  auto deferred = take_deferred();
  if (!deferred || defer(reply, std::move(deferred))) return reply;
  return static_cast<char>(machine_answer::unavailable) +
         bytes{"the node cannot read its disk yet, or has too many reads waiting"};
}

/// The real reply begins as the empty one does, with its status and its layout.
bool table_machine::defer(std::string_view empty_reply, deferred_reply append_reply) const {
  const auto [status, rest] = split_reply(empty_reply);
  if (status != machine_answer::formed_reply) return false;
  wire_reader in{rest};
  auto layout = in.take<std::string>();
  bytes header{empty_reply.substr(0, empty_reply.size() - in.left())};
  return rows_->defer([header = std::move(header), layout = std::move(layout),
                       append_reply = std::move(append_reply)](const row_view& source) {
    auto reply = header;
    append_reply(source, &object_form::parse(layout)->root(), reply);
    return reply;
  });
}

}  // namespace bulwark::consensus::rows
