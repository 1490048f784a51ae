// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/program_name.hpp"

#include <utility>

namespace bulwark::cluster {

namespace {

constexpr std::string_view spoken{"`bulwark "};

std::string& name_of_program() {
  static std::string name{"bulwark"};
  return name;
}

}  // namespace

void set_program_name(std::string name) { name_of_program() = std::move(name); }
const std::string& program_name() { return name_of_program(); }

std::string in_own_words(std::string_view text) {
  std::string said{text};
  const auto own = "`" + program_name() + " ";
  for (auto at = said.find(spoken); at != std::string::npos; at = said.find(spoken, at + own.size()))
    said.replace(at, spoken.size(), own);
  return said;
}

}  // namespace bulwark::cluster
