// SPDX-License-Identifier: BSD-3-Clause
#include "placement/placement_codec.hpp"

#include <tuple>

namespace bulwark::consensus::placement {

namespace {

// These lists define the format.
auto fields_of(assignment& value) { return std::tie(value.node, value.version, value.disk); }
auto fields_of(reported_configuration& value) { return std::tie(value.at, value.voters, value.learners); }
auto fields_of(replica_move& value) { return std::tie(value.source, value.target, value.is_cancelled); }
auto fields_of(partition& value) {
  return std::tie(value.replicas, value.founders, value.reported, value.move, value.preferred_leader);
}
auto fields_of(partition_map& value) { return std::tie(value.version, value.partitions); }
auto fields_of(replica_record& value) { return std::tie(value.assigned, value.founders); }
auto fields_of(create_partitions& value) { return std::tie(value.nodes); }
auto fields_of(start_move& value) {
  return std::tie(value.version, value.partition, value.source, value.target);
}
auto fields_of(cancel_move& value) { return std::tie(value.version, value.partition); }
auto fields_of(prefer_leader& value) { return std::tie(value.version, value.partition, value.node); }
auto fields_of(register_replica& value) { return std::tie(value.partition, value.replica); }
auto fields_of(split_root_keys& value) { return std::tie(value.plan); }
auto fields_of(split_root& value) { return std::tie(value.plan); }
auto fields_of(want_partitions& value) { return std::tie(value.count); }
auto fields_of(begin_split& value) { return std::tie(value.version); }
auto fields_of(cancel_split& value) { return std::tie(value.version); }
auto fields_of(finish_split& value) { return std::tie(value.partition); }
auto fields_of(split_progress& value) {
  return std::tie(value.first_count, value.wanted_count, value.unfinished);
}
auto fields_of(report_configuration& value) { return std::tie(value.partition, value.configuration); }

// The value is a copy, because fields_of() needs an object that it may change.
template <class Value>
void write_value(wire_writer& out, Value value) {  // NOLINT(performance-unnecessary-value-param)
  if constexpr (std::is_same_v<Value, bool>) {
    out.put<std::uint8_t>(value);
  } else if constexpr (std::is_scalar_v<Value>) {
    out.write(value);
  } else if constexpr (requires { value.has_value(); }) {
    write_value(out, value.has_value());
    if (value) write_value(out, *value);
  } else if constexpr (requires { value.size(); }) {
    out.put(static_cast<std::uint32_t>(value.size()));
    for (auto& element : value) write_value(out, std::move(element));
  } else {
    std::apply([&](auto&... fields) { (write_value(out, std::move(fields)), ...); }, fields_of(value));
  }
}

template <class Value>
void read_value(wire_reader& in, Value& value) {
  if constexpr (std::is_same_v<Value, bool>) {
    value = in.take_flag();
  } else if constexpr (std::is_scalar_v<Value>) {
    in.read(value);
  } else if constexpr (requires { value.has_value(); }) {
    if (in.take_flag()) read_value(in, value.emplace());
  } else if constexpr (requires { value.size(); }) {
    value.resize(in.take_count(sizeof(node_id)));
    for (auto& element : value) read_value(in, element);
  } else {
    std::apply([&](auto&... fields) { (read_value(in, fields), ...); }, fields_of(value));
  }
}

template <std::size_t Index = 0>
void read_alternative(wire_reader& in, std::size_t index, map_command& command) {
  if constexpr (Index == std::variant_size_v<map_command>)
    in.fail();
  else if (index == Index)
    read_value(in, command.emplace<Index>());
  else
    read_alternative<Index + 1>(in, index, command);
}

}  // namespace

void write(wire_writer& out, const partition_map& map) { write_value(out, map); }

void write(wire_writer& out, const split_progress& splits) { write_value(out, splits); }

void write(wire_writer& out, const replica_record& record) { write_value(out, record); }

void write(wire_writer& out, const map_command& command) {
  out.put(static_cast<std::uint8_t>(command.index()));
  std::visit([&](const auto& content) { write_value(out, content); }, command);
}

void read(wire_reader& in, partition_map& map) { read_value(in, map); }

void read(wire_reader& in, split_progress& splits) { read_value(in, splits); }

void read(wire_reader& in, replica_record& record) { read_value(in, record); }

void read(wire_reader& in, map_command& command) { read_alternative(in, in.take<std::uint8_t>(), command); }

}  // namespace bulwark::consensus::placement
