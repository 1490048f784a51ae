// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/machine.hpp"

#include <utility>

#include "bulwark/kv/core/batch.hpp"
#include "execute.hpp"

namespace bulwark::kv {

namespace {

constexpr std::size_t count_bytes = 4;

/// Runs the commands of a batch in order until the replies are large enough. `execute(spec, arguments,
/// reply)` does one.
template <class Execute>
consensus::bytes run(batch_reader& batch, Execute execute) {
  std::string answer(count_bytes, '\0');
  reply_builder reply{answer};
  std::uint32_t executed = 0;
  command_id id{};
  std::vector<std::string_view> arguments;
  while (answer.size() < batch.limits().reply_bytes_stop + count_bytes && batch.next(id, arguments)) {
    const auto* spec = find_command(id);
    if (spec == nullptr) {
      reply.error("ERR unknown command number " + std::to_string(static_cast<int>(id)));
    } else if (!arity_fits(*spec, arguments.size() + 1)) {
      reply.error(wrong_arity(*spec));
    } else {
      execute(*spec, arguments, reply);
    }
    ++executed;
  }
  wire_writer{answer}.put_at(0, executed);
  return answer;
}

/// The keys of the command that was read last and of all behind it.
void prefetch(const keyspace& keys, std::vector<std::string_view> arguments, batch_reader rest) {
  std::vector<std::string_view> all;
  command_id id{};
  do
    if (!arguments.empty()) all.push_back(arguments.front());
  while (rest.next(id, arguments));
  keys.prefetch(all);
}

}  // namespace

consensus::bytes machine::apply(const consensus::bytes& batch) {
  batch_reader in{batch};
  bool is_first = true;
  auto answer = run(in, [&](const command_spec& spec, const auto& arguments, reply_builder& reply) {
    if (std::exchange(is_first, false) && !in.complete()) prefetch(keys_, arguments, in);
    if (spec.id == command_id::session)
      execute_session(keys_, sessions_, arguments, in.limits(), reply);
    else if (spec.id == command_id::transaction)
      execute_transaction(keys_, arguments, in.limits(), reply);
    else
      execute_on_keys(keys_, spec, arguments, in.limits(), reply);
  });
  if (changed_) changed_(totals());
  return answer;
}

consensus::bytes machine::query(const consensus::bytes& batch) const {
  batch_reader in{batch};
  return run(in, [&](const command_spec& spec, const auto& arguments, reply_builder& reply) {
    if (spec.kind == command_kind::read)
      execute_read(keys_, spec.id, arguments, in.limits(), reply);
    else
      reply.error("ERR a write came as a read");
  });
}

}  // namespace bulwark::kv
