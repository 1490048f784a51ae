// SPDX-License-Identifier: BSD-3-Clause
#include "end_cause.hpp"

#include "bulwark/consensus/log_store.hpp"

namespace bulwark::node {

namespace {

bool is_below(const std::string& path, const std::string& ancestor) {
  return ancestor.empty() ? !path.empty() : path.starts_with(ancestor + "/");
}

}  // namespace

void end_cause::note(const supervision_event& event) {
  const std::lock_guard guard{mutex_};
  switch (event.kind) {
    case event_kind::ready:
    case event_kind::restarted:
      if (latest_ && latest_->path == event.path) latest_.reset();
      break;
    case event_kind::exited:
    case event_kind::start_failed:
    case event_kind::hung:
      if (event.path.empty()) break;  // This reports the crash of an earlier process.
      // When a supervisor fails after its child, the child's failure remains the cause.
      if (is_orderly(event.reason.kind) || (latest_ && is_below(latest_->path, event.path))) break;
      latest_ = failure{event.path, event.reason};
      break;
    default: break;
  }
}

std::optional<end_cause::failure> end_cause::latest() const {
  const std::lock_guard guard{mutex_};
  return latest_;
}

std::string end_cause::failure::text() const { return path + ": " + reason.text; }

bool end_cause::failure::is_lasting() const {
  using consensus::log_error;
  if (reason.category != "log_store") return false;
  const auto has_code = [this](log_error error) { return reason.code == static_cast<int>(error) + 1; };
  return has_code(log_error::failed) || has_code(log_error::damaged) || has_code(log_error::foreign);
}

end_cause& process_end_cause() {
  static end_cause cause;
  return cause;
}

}  // namespace bulwark::node
