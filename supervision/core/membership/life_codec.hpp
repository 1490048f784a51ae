// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/supervision/core/membership_types.hpp"

namespace bulwark {

inline void put_fields(wire_writer& out, const node_life& life) { out.write(life.node, life.incarnation); }

inline node_life take_life(wire_reader& in) {
  node_life life;
  in.read(life.node, life.incarnation);
  return life;
}

}  // namespace bulwark
