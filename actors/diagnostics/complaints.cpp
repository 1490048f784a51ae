// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/complaints.hpp"

#include <chrono>
#include <mutex>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/complaint_log.hpp"
#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/spdlog.hpp"

namespace bulwark {

namespace {

struct all_complaints {
  std::mutex mutex;
  complaint_log log;
};

/// Never destroyed, as threads may still complain while the process ends.
all_complaints& of_process() {
  static auto& all = *new all_complaints;
  return all;
}

}  // namespace

void complain(const std::string& matter, const std::string& text) {
  std::optional<std::uint64_t> left_out;
  {
    auto& all = of_process();
    const std::lock_guard guard{all.mutex};
    left_out = all.log.note(matter, std::chrono::steady_clock::now());
  }
  if (!left_out) return;
  if (*left_out == 0)
    spdlog::warn("{}", one_line(text));
  else
    spdlog::warn("{} ({} more since the last such line)", one_line(text), *left_out);
}

std::string complain_of_throw(const std::string& whose, const std::exception_ptr& thrown) {
  auto what = error_text(error_of_exception(thrown));
  complain(whose, whose + " threw " + what);
  return what;
}

}  // namespace bulwark
