// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "execution.hpp"

/// These functions count, sample and scan the members of collections.
namespace bulwark::kv {

/// Returns the sequence that has one element for each member.
const element_sequence& members_of(const collection& elements, value_kind kind);

/// Chooses up to `count` distinct positions, in ascending order.
std::vector<std::size_t> random_ranks(execution& run, const reply_builder& reply, std::size_t size,
                                      std::size_t count);

/// Writes the header of an array of members. With values, RESP3 nests each pair in an array, and RESP2 does
/// not.
void begin_members(const execution& run, std::size_t count, bool with_values, reply_builder& reply);
void begin_pair(const execution& run, reply_builder& reply);

void reply_random_members(execution& run, value_kind kind, arguments_view arguments, reply_builder& reply);
void reply_scan_page(execution& run, value_kind kind, arguments_view arguments, reply_builder& reply);

// These templates are the commands that several types share.

template <value_kind Kind>
void count_members(execution& run, arguments_view arguments, reply_builder& reply) {
  reply.integer(std::ssize(members_of(run.read(arguments[0], Kind), Kind)));
}

template <value_kind Kind>
void random_members(execution& run, arguments_view arguments, reply_builder& reply) {
  reply_random_members(run, Kind, arguments, reply);
}

template <value_kind Kind>
void scan_members(execution& run, arguments_view arguments, reply_builder& reply) {
  reply_scan_page(run, Kind, arguments, reply);
}

}  // namespace bulwark::kv
