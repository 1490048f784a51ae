// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bulwark/testkit/cluster_options.hpp"
#include "log/simulated_files.hpp"
#include "simulation.hpp"

namespace bulwark::testkit::detail {

/// A disk in memory whose syncs take virtual time. A sync returns at once, and the process must then stand
/// still until busy_until(). A power cut in that time interrupts the sync, and undoes all that followed it.
///
/// A slow disk must not stop the whole process. Its time passes before the write instead; see disk_waiters.
class virtual_disk final : public consensus::simulated_files {
 public:
  /// The sync time of a disk that hangs.
  static constexpr duration forever = std::chrono::years{100};

  /// The disk adds what it writes to the log to `bytes_logged`.
  virtual_disk(const simulation& world, random_stream random, const machine_capacity& capacity,
               std::uint64_t& bytes_logged)
      : world_{world},
        random_{random},
        bytes_per_second_{capacity.disk_bytes_per_second},
        sync_time_{capacity.sync_time},
        bytes_logged_{bytes_logged} {}

  [[nodiscard]] duration busy_until() const { return busy_until_; }

  void set_sync_time(duration sync_time) { sync_time_ = sync_time; }
  /// Returns how long a writer must wait before it may write, which is zero unless the disk is slow.
  [[nodiscard]] duration wait_time() const;
  /// Records that a writer has waited for that time.
  void end_wait() { unpaid_bytes_ = 0; }
  [[nodiscard]] std::uint64_t syncs() const { return syncs_; }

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

  [[nodiscard]] bool is_slow() const;
  void issue(std::function<void()> apply);
  void issue_sync(std::function<void()> apply);
  void apply_due_operations();

  const simulation& world_;
  random_stream random_;
  const std::uint64_t bytes_per_second_;
  duration sync_time_;
  std::uint64_t& bytes_logged_;
  std::uint64_t unpaid_bytes_ = 0;  ///< These bytes were written, but have not taken their time yet.
  std::uint64_t syncs_ = 0;
  name_table names_;
  name_table durable_names_;
  std::deque<operation> in_progress_;
  duration busy_until_{};
};

}  // namespace bulwark::testkit::detail
