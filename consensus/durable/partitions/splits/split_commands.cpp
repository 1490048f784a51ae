// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/splits/split_commands.hpp"

#include "bulwark/consensus/core/wire.hpp"

namespace bulwark::consensus::splits {

namespace {

/// The second version says that the jobs are sealed, and has their counts in each seed.
constexpr std::uint8_t split_state_version = 1, version_with_jobs = 2;

/// The list of hosts comes last, and so needs no count.
bytes with_hosts(bytes encoded, const std::vector<holder>& hosts) {
  for (const auto& host : hosts) wire_writer{encoded}.write(host.id, host.node, host.turn);
  return encoded;
}

std::vector<holder> read_hosts(wire_reader& in) {
  std::vector<holder> hosts;
  while (in.good() && in.left() > 0) {
    auto& host = hosts.emplace_back();
    in.read(host.id, host.node, host.turn);
  }
  return hosts;
}

}  // namespace

bytes encode(const split_command& command) {
  bytes encoded{split_mark};
  wire_writer{encoded}.write(command.step, command.child, command.shards);
  return with_hosts(std::move(encoded), command.silent);
}

std::optional<split_command> decode_command(std::string_view encoded) {
  wire_reader in{encoded};
  split_command command;
  in.read(command.step, command.child, command.shards);
  command.silent = read_hosts(in);
  return in.good() ? std::optional{command} : std::nullopt;
}

bytes encode(const job_query& query) {
  bytes encoded{split_mark};
  wire_writer{encoded}.write(query.table, query.from);
  return encoded;
}

std::optional<job_query> decode_query(std::string_view encoded) {
  job_query query;
  return wire_reader{encoded}.read(query.table, query.from) ? std::optional{query} : std::nullopt;
}

bytes encode(const split_reply& reply) {
  bytes encoded;
  wire_writer{encoded}.write(reply.obstacle, std::uint8_t{reply.is_sealed});
  return with_hosts(std::move(encoded), reply.holding);
}

std::optional<split_reply> decode_reply(std::string_view encoded) {
  wire_reader in{encoded};
  split_reply reply{in.take<std::string>()};
  reply.is_sealed = in.take_flag();
  reply.holding = read_hosts(in);
  return in.good() ? std::optional{reply} : std::nullopt;
}

bytes encode(const split_state& state) {
  bytes encoded;
  wire_writer out{encoded};
  out.write(state.has_sealed_jobs ? version_with_jobs : split_state_version, state.frozen, state.sealed);
  for (const auto& [child, planted] : state.seeds) {
    out.write(child, planted->shards, planted->state, planted->rows_at,
              static_cast<std::uint32_t>(planted->prefixes.size()));
    for (const auto& prefix : planted->prefixes) out.write(prefix);
    if (!state.has_sealed_jobs) continue;
    out.write(static_cast<std::uint32_t>(planted->job_counts.size()));
    for (const auto& [table, count] : planted->job_counts) out.write(table, count);
  }
  return encoded;
}

std::optional<split_state> decode_state(std::string_view encoded) {
  wire_reader in{encoded};
  const auto version = in.take<std::uint8_t>();
  in.require(version == split_state_version || version == version_with_jobs);
  split_state state{.has_sealed_jobs = version == version_with_jobs};
  in.read(state.frozen, state.sealed);
  while (in.good() && in.left() > 0) {
    const auto planted = std::make_shared<seed>();
    state.seeds[in.take<std::uint32_t>()] = planted;
    in.read(planted->shards, planted->state, planted->rows_at);
    for (auto left = in.take_count(sizeof(std::uint32_t)); left > 0; --left)
      planted->prefixes.insert(in.take<std::string>());
    if (!state.has_sealed_jobs) continue;
    for (auto left = in.take_count(sizeof(std::uint64_t)); left > 0; --left)
      in.read(planted->job_counts[in.take<std::string>()]);
  }
  return in.good() ? std::optional{state} : std::nullopt;
}

}  // namespace bulwark::consensus::splits
