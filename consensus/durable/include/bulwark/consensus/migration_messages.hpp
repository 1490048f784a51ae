// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/consensus/core/migration.hpp"

namespace bulwark::consensus::migration {

BULWARK_FIELDS(position)

}  // namespace bulwark::consensus::migration

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::migration, 156, step, progress, read_progress, read_page)
