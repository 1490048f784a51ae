// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "bulwark/consensus/core/state_machine.hpp"

/// The named states at the start of a snapshot:
///
///     0xfd | version (u8) | the size of all entries | entries: name (u32 and bytes), size, state
///
/// Sizes are u32 in version 1, and u64 in version 2, which is only written for states that need it.
namespace bulwark::consensus {

struct named_source {
  std::shared_ptr<const void> machine{};  ///< Keeps the cursors valid if the state is dropped.
  std::unique_ptr<state_cursor> content{};
  /// A second cursor of the same state, if its size is not known. Sizes precede the states, so it is read
  /// first.
  std::unique_ptr<state_cursor> to_measure{};
  std::uint64_t size = 0;
};

[[nodiscard]] std::unique_ptr<state_cursor> save_named_states(std::map<std::string, named_source> sources,
                                                              std::uint64_t version_1_bytes_max);

using restorer_by_name = std::function<std::unique_ptr<state_restorer>(const std::string& name)>;

/// `rest` gets the bytes after the named states. `finished` is called if all was restored.
[[nodiscard]] std::unique_ptr<state_restorer> restore_named_states(restorer_by_name begin,
                                                                   std::unique_ptr<state_restorer> rest,
                                                                   std::function<void()> finished);

}  // namespace bulwark::consensus
