// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>

#include "bulwark/node/options.hpp"

namespace CLI {  // NOLINT(readability-identifier-naming): the library has chosen this name.
class App;
}

namespace bulwark::consensus::rows {
class node_storage;
}

namespace bulwark::node {

/// Adds the options of keys on disk, except those whose names the application has taken.
void add_storage_options(CLI::App& parser, node_options& options);

/// Returns the storage of a real node. It opens no file.
[[nodiscard]] std::shared_ptr<consensus::rows::node_storage> make_storage(const node_options& options);

}  // namespace bulwark::node
