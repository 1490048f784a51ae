// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/ask_once.hpp"

#include <vector>

namespace bulwark::consensus::once {

namespace {

[[maybe_unused]] const bool knows_messages =
    bulwark::detail::declare_block<bulwark_messages>("bulwark's ask_once");

std::vector<answer_packer>& all_packers() {
  static std::vector<answer_packer> packers;
  return packers;
}

}  // namespace

bool note_packer(answer_packer packer) {
  all_packers().push_back(packer);
  return true;
}

later<kept_answer> ask_named(const caf::actor& key, duration timeout, std::string request,
                             caf::message content) {
  return ask(key, timeout, named_call{std::move(request), std::move(content)});
}

std::optional<packed> pack_answer(const caf::message& answer) {
  if (answer.empty()) return packed{};
  for (const auto packer : all_packers())
    if (auto encoded = packer(answer)) return encoded;
  return std::nullopt;
}

}  // namespace bulwark::consensus::once
