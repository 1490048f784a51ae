// SPDX-License-Identifier: BSD-3-Clause
#include "saved_store.hpp"

#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <utility>

#include "admin/incomplete_import.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "bulwark/kv/lua_engine.hpp"
#include "cli/store_commands.hpp"

namespace bulwark::cluster {

namespace {

kv::clock_reading read_clocks() { return {std::chrono::steady_clock::now(), unix_ms()}; }

/// Recognizes the manifest of an append-only file, and a part with commands, which may still be empty.
bool is_append_only_text(const std::filesystem::path& path, std::string_view start) {
  if (start.empty()) return path.extension() == ".aof";
  return start.starts_with("file ") || start.starts_with("#TS:") ||
         (start.starts_with('*') && start.contains("\r\n$"));
}

[[noreturn]] void refuse_directory(const std::filesystem::path& path) {
  for (const auto& entry : std::filesystem::directory_iterator{path})
    if (entry.path().extension() == ".aof" || entry.path().extension() == ".manifest")
      throw std::runtime_error{std::string{kv::append_only_error}};
  throw std::runtime_error{"this is a directory; name a backup file or an RDB file"};
}

std::unique_ptr<consensus::state_machine> import_rdb_file(const std::string& path) {
  if (std::error_code ignored; std::filesystem::is_directory(path, ignored)) refuse_directory(path);
  std::ifstream file{path, std::ios::binary};
  const auto read = [&file](std::streamsize size) {
    std::string piece(static_cast<std::size_t>(size), '\0');
    piece.resize(static_cast<std::size_t>(file.read(piece.data(), size).gcount()));
    return piece;
  };
  if (!file) return nullptr;
  const auto start = read(16);
  if (is_append_only_text(path, start)) throw std::runtime_error{std::string{kv::append_only_error}};
  if (!start.starts_with("REDIS") && !start.starts_with("VALKEY")) return nullptr;
  file.clear();
  file.seekg(0);
  auto store = std::make_unique<kv::machine>(
      kv::machine::observer{},
      kv::machine_surroundings{.now = read_clocks, .scripts = kv::make_lua_engine()});
  const auto report = store->import_supported([&] { return read(1 << 20); });
  for (const auto& warning : report.warnings) std::cerr << "warning: " << warning << '\n';
  if (report.skipped.empty()) return store;
  std::string listed;
  for (const auto& line : report.skipped) listed.append(listed.empty() ? " " : ". Also ").append(line);
  throw incomplete_import{std::move(listed), std::move(store)};
}

}  // namespace

store_support key_value_store() {
  return {.has_store = true,
          .make_machine = [] { return std::make_unique<kv::machine>(); },
          .count_keys =
              [](const consensus::state_machine& machine) {
                return static_cast<const kv::machine&>(machine).totals().keys;
              },
          .import_file = import_rdb_file};
}

exit_code run_up(const common_options& common, const up_options& options) {
  return run_up(key_value_store(), common, options);
}

exit_code run_snapshot_save(const common_options& common, const std::string& file) {
  return run_snapshot_save(key_value_store(), common, file);
}

exit_code run_snapshot_save_from(const common_options& common, const std::string& file,
                                 const std::string& node) {
  return run_snapshot_save_from(key_value_store(), common, file, node);
}

exit_code run_snapshot_verify(const common_options& common, const std::string& file) {
  return run_snapshot_verify(key_value_store(), common, file);
}

exit_code run_snapshot_restore(const common_options& common, const std::string& file,
                               const cluster_wish& wish) {
  return run_snapshot_restore(key_value_store(), common, file, wish);
}

}  // namespace bulwark::cluster

namespace bulwark {

int run_command_line(int argc, char** argv, cluster::node_line_reader drain_time,
                     const std::vector<std::pair<std::string, std::string>>& others, command_helps helps) {
  return run_command_line({cluster::key_value_store(), std::move(drain_time), std::move(helps)}, argc, argv,
                          others);
}

}  // namespace bulwark
