// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/declared_messages.hpp"

#include <stdexcept>
#include <vector>

namespace bulwark {

namespace {

std::vector<detail::declared_block>& declared_blocks() {
  static std::vector<detail::declared_block> all;
  return all;
}

std::string ids_text(const detail::declared_block& one) {
  return std::string{one.name} + " (" + std::to_string(one.begin - caf::first_custom_type_id) + " to " +
         std::to_string(one.end - 1 - caf::first_custom_type_id) + ")";
}

}  // namespace

bool detail::note_block(const declared_block& one) {
  declared_blocks().push_back(one);
  return true;
}

std::string detail::find_overlap(const declared_block& one, const declared_block& other) {
  if (one.end <= other.begin || other.end <= one.begin) return {};
  return "the messages of " + ids_text(one) + " and of " + ids_text(other) +
         " share ids; expected another first id in one BULWARK_MESSAGES";
}

void add_declared_messages(caf::actor_system_config& config) {
  const auto& all = declared_blocks();
  for (auto one = all.begin(); one != all.end(); ++one) {
    for (auto other = all.begin(); other != one; ++other)
      if (const auto problem = detail::find_overlap(*other, *one); !problem.empty())
        throw std::invalid_argument{problem};
    one->add(config);
  }
}

}  // namespace bulwark
