// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/complaints.hpp"

#include <chrono>
#include <mutex>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/complaint_log.hpp"
#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/spdlog.hpp"

namespace bulwark {

namespace {

struct warning_limiter {
  std::mutex mutex;
  complaint_log log;
};

}  // namespace

void complain(const std::string& topic, const std::string& text) {
  std::optional<std::uint64_t> suppressed;
  {
    auto& limiter = process_local<warning_limiter>();
    const std::lock_guard guard{limiter.mutex};
    suppressed = limiter.log.note(topic, steady_now());
  }
  if (!suppressed) return;
  if (*suppressed == 0)
    spdlog::warn("{}", one_line(text));
  else
    spdlog::warn("{} ({} more since the last such line)", one_line(text), *suppressed);
}

std::string complain_of_throw(const std::string& source, const std::exception_ptr& exception) {
  auto description = error_text(error_of_exception(exception));
  complain(source, source + " threw " + description);
  return description;
}

}  // namespace bulwark
