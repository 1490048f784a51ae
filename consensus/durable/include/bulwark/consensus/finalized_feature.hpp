// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <utility>

#include "bulwark/actors/later.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/cluster_version.hpp"

/// This header is internal and is not installed.
namespace bulwark::consensus {

/// Fails with an error that names the feature, unless the upgrade of bulwark is finalized when it starts.
inline later<done> require_finalized(std::string feature) {
  const auto check = [feature = std::move(feature)]() -> later<done> {
    if (is_upgrade_finalized()) return done{};
    return caf::make_error(service_error::not_handled, unfinalized_text(feature));
  };
  return later<done>{done{}}.then(check).reads_only();
}

}  // namespace bulwark::consensus
