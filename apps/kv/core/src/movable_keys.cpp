// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/commands.hpp"
#include "words.hpp"

// ACL relies on these functions, so they must skip the values of options exactly as the commands do.
namespace bulwark::kv {

namespace {

arguments_view keys_after_count(arguments_view words) {
  const auto count = to_integer(words[0]).value_or(0);
  if (count < 0 || count >= std::ssize(words)) return {};
  return words.subspan(1, static_cast<std::size_t>(count));
}

arguments_view keys_after_streams(arguments_view words) {
  for (std::size_t at = 0; at < words.size(); ++at) {
    if (equal_ignoring_case(words[at], "streams")) return words.subspan(at + 1, (words.size() - at - 1) / 2);
    if (equal_ignoring_case(words[at], "group")) at += 2;
  }
  return {};
}

arguments_view target_of_sort(arguments_view words) {
  arguments_view target;
  for (std::size_t at = 1; at + 1 < words.size(); ++at) {
    const auto option = lowered(words[at]);
    if (option == "store") target = words.subspan(at + 1, 1);
    if (option == "store" || option == "by" || option == "get") ++at;
  }
  return target;
}

}  // namespace

arguments_view movable_keys_in(const command_spec& spec, arguments_view arguments) {
  switch (spec.more_keys) {
    case movable_keys::counted_by_first: return keys_after_count(arguments);
    case movable_keys::counted_by_second: return keys_after_count(arguments.subspan(1));
    case movable_keys::after_streams: return keys_after_streams(arguments);
    case movable_keys::sort_target:
      return spec.kind == command_kind::write ? target_of_sort(arguments) : arguments_view{};
    case movable_keys::none: break;
  }
  return {};
}

}  // namespace bulwark::kv
