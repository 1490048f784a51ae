// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/wire.hpp"
#include "placement/replica_steps.hpp"

/// Encodes what placement stores. The callers add a version. Invalid input makes the reader fail.
namespace bulwark::consensus::placement {

/// This leaves out partition_map::splits, which earlier releases do not know.
void write(wire_writer& out, const partition_map& map);
void write(wire_writer& out, const split_progress& splits);
void write(wire_writer& out, const map_command& command);
void write(wire_writer& out, const replica_record& record);

void read(wire_reader& in, partition_map& map);
void read(wire_reader& in, split_progress& splits);
void read(wire_reader& in, map_command& command);
void read(wire_reader& in, replica_record& record);

}  // namespace bulwark::consensus::placement
