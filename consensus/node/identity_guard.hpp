// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <condition_variable>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "bulwark/actors/link.hpp"
#include "bulwark/actors/link_guard.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/consensus/core/identity_check.hpp"
#include "log/disk_identity_store.hpp"
#include "log/history_file.hpp"

namespace bulwark::consensus {

/// Applies an identity_check to the links of a node, and persists the state of the check from its own thread.
class identity_guard final : public link_guard {
 public:
  /// Throws log_failure.
  identity_guard(const node_identity& self, std::shared_ptr<disk_identity_store> disk,
                 const std::filesystem::path& log_directory, std::string architecture);
  identity_guard(const identity_guard&) = delete;
  identity_guard& operator=(const identity_guard&) = delete;
  ~identity_guard() override { stop(); }

  /// Stops the writer thread. Nothing is written to the directory afterwards.
  void stop();

  [[nodiscard]] std::string statement_for(std::uint32_t peer) const override;
  [[nodiscard]] std::uint64_t revision() const override { return revision_; }
  [[nodiscard]] std::string check(std::uint32_t peer, std::string_view statement,
                                  bool is_in_session) override;

 private:
  void run();
  /// Releases the lock while it writes.
  void store(std::unique_lock<std::mutex>& lock);
  /// Gives the outdated disk a new ID. Returns an error message, or an empty string on success.
  std::string renumber_disk(const std::string& witness);
  /// Logs the warning, and shows it in `status` for `lifetime`. Returns its text.
  std::string report(const node_warning& warning, duration lifetime);

  const std::string name_;
  const std::string architecture_;
  const std::uint64_t start_;
  const std::shared_ptr<disk_identity_store> disk_;
  history_file file_;
  std::atomic<std::uint64_t> revision_{0};

  mutable std::mutex mutex_;
  std::condition_variable wake_;
  identity_check check_;
  std::map<std::string, instant> warning_expiries_;
  bool must_advance_ = true;
  bool has_new_sightings_ = false;
  bool is_urgent_ = false;
  bool is_stopped_ = false;
  std::thread writer_;
};

}  // namespace bulwark::consensus
