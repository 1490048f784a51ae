// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <span>

#include "bulwark/kv/core/commands.hpp"

/// The command table is split by topic. A command consists of its function, its row in the same file, and its
/// line in docs/key-value.md. The columns are: name, number, kind, arity, first key, last key, step, grows,
/// returns values, summary, traits, the function that the state machine runs, the function that the client's
/// node runs, key flags, and movable keys.
namespace bulwark::kv {

using command_rows = std::span<const command_spec>;

command_rows string_rows();
command_rows substring_rows();
command_rows subsequence_rows();
command_rows number_rows();
command_rows expiry_rows();
command_rows key_rows();
command_rows script_rows();
command_rows function_rows();
command_rows user_rows();
command_rows config_rows();
command_rows wrapping_rows();
command_rows connection_rows();
command_rows client_rows();
command_rows server_rows();
command_rows description_rows();
command_rows topology_rows();
command_rows channel_rows();
command_rows monitor_rows();
command_rows dump_rows();
command_rows hash_rows();
command_rows list_end_rows();
command_rows list_rows();
command_rows set_rows();
command_rows sorted_set_rows();
command_rows sorted_set_range_rows();
command_rows sorted_set_algebra_rows();
command_rows stream_rows();
command_rows stream_read_rows();
command_rows stream_group_rows();
command_rows stream_pending_rows();
command_rows stream_info_rows();
command_rows bit_rows();
command_rows bit_field_rows();
command_rows sorting_rows();
command_rows database_rows();
command_rows serialized_value_rows();

inline auto all_rows() {
  return std::array{string_rows(),
                    substring_rows(),
                    subsequence_rows(),
                    number_rows(),
                    expiry_rows(),
                    key_rows(),
                    script_rows(),
                    function_rows(),
                    user_rows(),
                    config_rows(),
                    wrapping_rows(),
                    connection_rows(),
                    client_rows(),
                    server_rows(),
                    description_rows(),
                    topology_rows(),
                    channel_rows(),
                    monitor_rows(),
                    dump_rows(),
                    hash_rows(),
                    list_end_rows(),
                    list_rows(),
                    set_rows(),
                    sorted_set_rows(),
                    sorted_set_range_rows(),
                    sorted_set_algebra_rows(),
                    stream_rows(),
                    stream_read_rows(),
                    stream_group_rows(),
                    stream_pending_rows(),
                    stream_info_rows(),
                    bit_rows(),
                    bit_field_rows(),
                    sorting_rows(),
                    database_rows(),
                    serialized_value_rows()};
}

/// These short names keep the rows readable.
namespace columns {
using namespace trait;
using id = command_id;
using more = movable_keys;
/// The command needs a batch of version 3.
inline constexpr auto v3 = extended | typed;
inline constexpr auto read = command_kind::read, write = command_kind::write, local = command_kind::local;
inline constexpr auto other = command_id::other_local;
}  // namespace columns

}  // namespace bulwark::kv
