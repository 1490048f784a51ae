// SPDX-License-Identifier: BSD-3-Clause
#include "execution.hpp"

namespace bulwark::kv {

const record* execution::look(std::string_view key) {
  const auto* found = state.keys.look(key);
  if (!found || !found->has_ended(estimated_now)) return found;
  if (!found->has_ended(now)) is_overdue = true;
  if (changes) expired += changes->keys.erase(key) ? 1 : 0;
  return nullptr;
}

const record* execution::read(std::string_view key) {
  const auto* found = look(key);
  if (found) {
    ++hits;
  } else {
    ++misses;
  }
  return found;
}

const keyspace& execution::all_keys() {
  if (const auto* next = state.keys.next_to_end(now); next && next->has_ended(estimated_now))
    is_overdue = true;
  return state.keys;
}

std::uint64_t execution::memory_bound() const {
  return state.settings->memory_bound(limits.memory_bytes_max);
}

bool execution::has_room_for(std::uint64_t bytes) const {
  return memory_bound() == 0 || state.keys.bytes() + bytes <= memory_bound();
}

std::optional<denial> execution::denial_for(const user& acting, const command_spec& spec,
                                            arguments_view arguments) const {
  const bool depends_on_rules = spec.counts_its_keys() || spec.has_source_and_target();
  return acting.objection_to(spec, arguments, depends_on_rules ? rules() : store_rules::third);
}

std::string execution::objection_to(const command_spec& spec, arguments_view arguments) const {
  if (state.settings->revision == 0 || spec.id == command_id::tick || spec.id == command_id::authenticate)
    return {};
  const auto* account = state.settings->acting_as(acting_name);
  if (!account) return std::string{lacks_login};
  const auto denied = denial_for(*account, spec, arguments);
  return denied ? denied->text() : "";
}

void execution::execute(const command_spec& spec, arguments_view arguments, reply_builder& reply) {
  if (const auto error = objection_to(spec, arguments); !error.empty()) return reply.error(error);
  if (spec.grows && memory_bound() != 0 && !has_room_for(bytes_in(arguments)))
    return reply.error(out_of_memory);
  spec.run(*this, arguments, reply);
}

void execution::change_settings(const std::function<void(store_settings&)>& change) const {
  auto next = std::make_shared<store_settings>(*state.settings);
  change(*next);
  ++next->revision;
  changes->settings = std::move(next);
}

std::string execution::too_long() const {
  return "ERR string exceeds maximum allowed size (" + std::to_string(limits.value_bytes_max) + " bytes)";
}

bool execution::refuses_reply(reply_builder& reply, std::size_t from, std::string_view advice) const {
  if (reply.size() - from <= limits.reply_bytes_max) return false;
  reply.cut(from);
  reply.error("ERR the reply exceeds " + std::to_string(limits.reply_bytes_max) +
              " bytes: " + std::string{advice});
  return true;
}

}  // namespace bulwark::kv
