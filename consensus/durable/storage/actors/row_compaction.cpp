// SPDX-License-Identifier: BSD-3-Clause
#include "row_compaction.hpp"

namespace bulwark::consensus::rows {

void row_compaction::attempt::run(row_context& context, std::atomic<bool>& is_cancelled) try {
  if (!readers) readers = context.stored->earlier_views();
  waits_for_readers =
      readers && !std::ranges::all_of(*readers, [](const auto& view) { return view.expired(); });
  // After this error, disk_calls tries again.
  if (!readers || waits_for_readers) throw log_failure{log_error::locked, "erased rows are still in use"};
  context.stored->compact(is_cancelled);
} catch (const log_failure& failure) {
  if (!may_pass(failure.code())) throw;
  lacks_space = true;
}

compaction_state row_compaction::poll(slot up_to) {
  using stage = compaction_state::stage;
  if (!calls_.context().pending->loss().empty()) return {stage::repairing};
  if (up_to <= finished_ || !calls_.context().pending->stored().database) return {stage::finished};
  if (std::exchange(failed_, slot::none) == up_to) return {stage::lacks_space};
  if (running_) return {running_->waits_for_readers ? stage::awaiting_readers : stage::rewriting};
  running_ = std::make_shared<attempt>();
  const auto on_end = [this, up_to] {
    if (std::exchange(running_, nullptr)->lacks_space) {
      failed_ = up_to;
    } else {
      finished_ = up_to;
    }
  };
  calls_.run([begun = running_, flag = is_cancelled_](row_context& context) { begun->run(context, *flag); },
             on_end);
  return {stage::rewriting};
}

}  // namespace bulwark::consensus::rows
