// SPDX-License-Identifier: BSD-3-Clause
#include "node/storage_options.hpp"

#include <CLI/CLI.hpp>

#include "memory_limits.hpp"
#include "storage/actors/node_storage.hpp"
#include "storage/rocks_engine.hpp"

namespace bulwark::node {

void add_storage_options(CLI::App& parser, node_options& options) {
  if (!parser.get_option_no_throw("--keys-on-disk"))
    parser.add_flag("--keys-on-disk,!--keys-in-memory", options.moves_keys_to_disk,
                    "whether keyed services and jobs move to disk (default), which cannot be undone");
  if (!parser.get_option_no_throw("--storage-memory-mib"))
    parser
        .add_option("--storage-memory-mib", options.storage_memory_mib,
                    "memory for the caches of keys on disk (default: a sixth of the node's limit)")
        ->check(CLI::Range(16, 1 << 24));
}

std::shared_ptr<consensus::rows::node_storage> make_storage(const node_options& options) {
  using consensus::rows::memory_budget;
  memory_budget memory{options.storage_memory_mib << 20};
  if (memory.bytes == 0)
    memory = memory_budget::for_limit(std::ranges::min(memory_uses(), {}, &memory_use::limit).limit);
  // Every few commits rewrite the newest four files, so those must not be much larger than a commit.
  const auto file_bytes = std::clamp<std::size_t>(memory.change_bytes() / 2, 4u << 20, 32u << 20);
  return std::make_shared<consensus::rows::node_storage>(consensus::rows::storage_options{
      consensus::rows::make_rocks_engine({.cache_bytes = memory.cache_bytes(), .file_bytes = file_bytes}),
      memory, options.moves_keys_to_disk});
}

}  // namespace bulwark::node
