// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/transaction.hpp"
#include "bulwark/consensus/transaction_service.hpp"

namespace bulwark {

/// Enables transact(), and adds the command `transactions`. See docs/transactions.md.
[[nodiscard]] application_part transactions(const transaction_storage_options& options = {});

}  // namespace bulwark
