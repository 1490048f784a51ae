// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/kv/core/server_view.hpp"

namespace bulwark::kv {

/// Does what client_record::set_subscribed() does for each name in turn, and returns its results. It moves
/// the client's other subscriptions only once.
std::vector<bool> change_subscriptions(client_record& client, subscription_kind kind, arguments_view names,
                                       bool is_wanted);

}  // namespace bulwark::kv
