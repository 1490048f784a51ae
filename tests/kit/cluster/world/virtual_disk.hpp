// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "log/simulated_files.hpp"
#include "simulation.hpp"

namespace bulwark::testkit::detail {

/// A disk in memory whose syncs take virtual time. A sync returns at once, and the process must then stand
/// still until busy_until(). A power cut in that time interrupts the sync, and undoes all that followed it.
class virtual_disk final : public consensus::simulated_files {
 public:
  virtual_disk(const simulation& world, random_stream random) : world_{world}, random_{random} {}

  [[nodiscard]] duration busy_until() const { return busy_until_; }

  /// Keeps what is synced, and in half of all cases also random sectors of the rest. Returns the number of
  /// sectors that were lost.
  std::size_t cut_power();

  std::unique_ptr<consensus::file> open(const std::filesystem::path& path,
                                        consensus::open_mode mode) override;
  void create_directories(const std::filesystem::path&) override {}
  void rename(const std::filesystem::path& from, const std::filesystem::path& to) override;
  void remove(const std::filesystem::path& path) override;
  void sync_directory(const std::filesystem::path& path) override;
  std::vector<std::string> list(const std::filesystem::path& path) override;
  bool exists(const std::filesystem::path& path) const override;

 private:
  struct inode;
  class open_file;
  using name_table = std::map<std::string, std::shared_ptr<inode>>;

  /// An operation that the process has issued, and that reaches the disk at the given time.
  struct operation {
    duration due;
    std::function<void()> apply;
  };

  void issue(std::function<void()> apply);
  void issue_sync(std::function<void()> apply);
  void apply_due_operations();

  const simulation& world_;
  random_stream random_;
  name_table names_;
  name_table durable_names_;
  std::deque<operation> in_progress_;
  duration busy_until_{};
};

}  // namespace bulwark::testkit::detail
