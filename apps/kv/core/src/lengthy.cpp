// SPDX-License-Identifier: BSD-3-Clause
#include "lengthy.hpp"

#include <algorithm>
#include <vector>

#include "bulwark/kv/core/batch.hpp"
#include "session_words.hpp"
#include "transaction_words.hpp"

namespace bulwark::kv {
namespace {

bool is_lengthy(const command_spec* spec) {
  return spec != nullptr && spec->has(trait::scripting | trait::lengthy);
}

bool is_lengthy_transaction(arguments_view arguments) {
  transaction_words words;
  return read_transaction(arguments, words).empty() &&
         std::ranges::any_of(words.commands, is_lengthy, &queued_command::spec);
}

bool is_lengthy_command(command_id id, arguments_view arguments) {
  if (id == command_id::transaction) return is_lengthy_transaction(arguments);
  if (id != command_id::session) return is_lengthy(find_command(id));
  const auto inner = logged_inner(arguments);
  if (inner.empty()) return false;
  return inner[0] == transaction_name ? is_lengthy_transaction(inner.subspan(1))
                                      : is_lengthy(find_command(inner));
}

}  // namespace

bool is_lengthy_batch(std::string_view payload) {
  if (!is_extended_batch(payload)) return false;
  batch_reader in{payload};
  command_id id{};
  std::vector<std::string_view> arguments;
  arguments.reserve(8);
  while (in.next(id, arguments))
    if (is_lengthy_command(id, arguments)) return true;
  return false;
}

}  // namespace bulwark::kv
