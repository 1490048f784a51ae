// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/declared_messages.hpp"

#include <stdexcept>
#include <vector>

namespace bulwark {

namespace {

std::vector<detail::declared_block>& declared_blocks() {
  static std::vector<detail::declared_block> blocks;
  return blocks;
}

std::string ids_text(const detail::declared_block& block) {
  return std::string{block.name} + " (" + std::to_string(block.begin - caf::first_custom_type_id) + " to " +
         std::to_string(block.end - 1 - caf::first_custom_type_id) + ")";
}

}  // namespace

bool detail::note_block(const declared_block& block) {
  declared_blocks().push_back(block);
  return true;
}

std::string detail::find_overlap(const declared_block& block, const declared_block& other) {
  if (block.end <= other.begin || other.end <= block.begin) return {};
  return "the messages of " + ids_text(block) + " and of " + ids_text(other) +
         " share ids; change the first id in one BULWARK_MESSAGES";
}

void add_declared_messages(caf::actor_system_config& config) {
  const auto& blocks = declared_blocks();
  for (auto block = blocks.begin(); block != blocks.end(); ++block) {
    for (auto other = blocks.begin(); other != block; ++other)
      if (const auto problem = detail::find_overlap(*other, *block); !problem.empty())
        throw std::invalid_argument{problem};
    block->add(config);
  }
}

}  // namespace bulwark
