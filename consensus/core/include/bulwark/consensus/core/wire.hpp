// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/core/wire.hpp"

namespace bulwark::consensus {

using bulwark::wire_bytes_max;
using bulwark::wire_reader;
using bulwark::wire_writer;

}  // namespace bulwark::consensus
