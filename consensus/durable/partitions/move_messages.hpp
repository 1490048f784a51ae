// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/migration_messages.hpp"
#include "storage/table_move.hpp"

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::disk_move, 98, move_rows, move_progress)
