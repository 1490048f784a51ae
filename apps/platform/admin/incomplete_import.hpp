// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <iostream>
#include <stdexcept>
#include <vector>

#include "admin/store_support.hpp"

namespace bulwark::cluster {

inline constexpr const char* skip_unsupported_flag = "--skip-unsupported";
inline constexpr const char* skip_unsupported_help =
    "Leave out the keys of an RDB file that the store cannot hold";

/// store_support::import_file throws this if a file is intact, but the store cannot hold all of it.
struct incomplete_import : std::runtime_error {
  /// `listed` names each key that was left out. `rest` holds all other keys.
  incomplete_import(std::string listed, std::unique_ptr<consensus::state_machine> rest)
      : std::runtime_error{"the file is intact, but the following cannot be imported:" + listed +
                           ". Change or delete these at the old server, or leave them out by passing " +
                           skip_unsupported_flag + " to `up`, `snapshot restore` or `snapshot verify`"},
        skipped{std::move(listed)},
        imported{std::make_shared<std::unique_ptr<consensus::state_machine>>(std::move(rest))} {}

  std::string skipped;
  /// It is shared because an exception must be copyable.
  std::shared_ptr<std::unique_ptr<consensus::state_machine>> imported;
};

/// Returns a copy of `store`. If `skips_unsupported` is set, that copy accepts an incomplete import with a
/// warning.
[[nodiscard]] inline store_support with_import_policy(store_support store, bool skips_unsupported) {
  if (!skips_unsupported || !store.import_file) return store;
  store.import_file = [import_all = store.import_file](const std::string& file) {
    try {
      return import_all(file);
    } catch (const incomplete_import& partial) {
      std::cerr << "warning: the following is left out:" << partial.skipped << '\n';
      return std::move(*partial.imported);
    }
  };
  return store;
}

}  // namespace bulwark::cluster
