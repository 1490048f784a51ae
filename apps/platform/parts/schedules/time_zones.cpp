// SPDX-License-Identifier: BSD-3-Clause
#include "time_zones.hpp"

#include <strings.h>

#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>

namespace bulwark::scheduling {

namespace {

/// Returns the name as the files of tzdata spell it. Parts that no file matches stay as they are.
std::string spelled_as_in_tzdata(const std::string& name) {
  const char* const configured = std::getenv("TZDIR");  // NOLINT(concurrency-mt-unsafe): cctz reads it, too
  const std::filesystem::path root{configured != nullptr && *configured != '\0' ? configured
                                                                                : "/usr/share/zoneinfo"};
  std::filesystem::path spelled;
  for (auto part : std::filesystem::path{name}) {
    std::error_code ignored;
    if (!std::filesystem::exists(root / spelled / part, ignored))
      for (const auto& file : std::filesystem::directory_iterator{root / spelled, ignored})
        if (::strcasecmp(file.path().filename().c_str(), part.c_str()) == 0) part = file.path().filename();
    spelled /= part;
  }
  return spelled;
}

}  // namespace

cctz::time_zone load_time_zone(const std::string& name) {
  const auto spelled = spelled_as_in_tzdata(name);
  // Paths and "localtime" could mean something else on each node.
  const bool is_name = !spelled.empty() && std::isupper(static_cast<unsigned char>(spelled.front())) != 0;
  if (cctz::time_zone zone; is_name && cctz::load_time_zone(spelled, &zone)) return zone;
  throw std::invalid_argument{"the time zone \"" + name +
                              "\" is unknown; expected a name such as Europe/Berlin from the package tzdata"};
}

}  // namespace bulwark::scheduling
