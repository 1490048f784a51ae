// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "floats.hpp"
#include "members.hpp"
#include "src/types/sorted_set.hpp"

namespace bulwark::kv {

inline constexpr auto zset_kind = value_kind::sorted_set;

inline void emit_with_score(execution& run, const scored_member& member, reply_builder& reply) {
  run.emit(reply, member.name);
  reply.real(score_text(member.score));
  run.require_reply_room(reply);
}

/// Writes one item of the array that begin_members() has started.
inline void emit_listed(execution& run, const scored_member& member, bool with_score, reply_builder& reply) {
  if (!with_score) return run.emit(reply, member.name);
  begin_pair(run, reply);
  emit_with_score(run, member, reply);
}

}  // namespace bulwark::kv
