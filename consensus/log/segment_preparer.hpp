// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <exception>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <thread>
#include <vector>

#include "bulwark/consensus/file_layer.hpp"
#include "sector_checksums.hpp"

namespace bulwark::consensus {

/// A file on disk that waits to become a segment.
struct spare_file {
  std::unique_ptr<file> handle;
  std::filesystem::path path;
  std::optional<sector_checksums> old{};  ///< of the segment that it was; none: it is full of zeros
};

/// Throws std::system_error.
void write_zeros(file& to, std::uint64_t begin, std::uint64_t end);

/// Writes `bytes` zeros, the first of which give way to `front`, to the file at `path` and syncs it;
/// removes it if that fails or is given up. Throws std::system_error. Returns an empty handle once `stop` is
/// requested.
spare_file make_spare(file_layer& files, const std::filesystem::path& path, std::uint64_t bytes,
                      const std::stop_token& stop = {}, std::string_view front = {});

/// Keeps one file ready, so that a full segment is followed by the next without a pause: zeroing takes
/// tens of milliseconds, and a file whose blocks were written before syncs faster (no metadata). A
/// segment that is not needed any more gets no zeros if its checksums are known: they would double what the
/// disk has to write.
///
/// Threads: all public members belong to one thread, the owner's; the zeroing runs on a thread of its own.
class segment_preparer {
 public:
  /// With `background` false everything happens in take(), for tests that count system calls.
  segment_preparer(file_layer& files, std::filesystem::path directory, std::uint64_t bytes, bool background);
  ~segment_preparer();
  segment_preparer(const segment_preparer&) = delete;
  segment_preparer& operator=(const segment_preparer&) = delete;

  /// Starts to prepare the next file, unless one is ready or under way.
  void prefetch();

  /// The next file, waited for if it is under way. Throws std::system_error if it cannot be made; may be
  /// called again then.
  spare_file take();

  /// The file that take() gave could not be put to use; it is for the next. Only its first bytes may be
  /// written.
  void give_back(spare_file unused);

  /// A segment is not needed any more. While the log is busy, it becomes a later one: to free its blocks and
  /// find others would hold up the appends. Otherwise it is removed. Throws std::system_error.
  void discard(const std::filesystem::path& segment, std::optional<sector_checksums> checksums);

 private:
  static constexpr std::size_t spent_max = 8;
  static constexpr std::chrono::seconds busy_for{5};  ///< behind a take()

  enum class phase : std::uint8_t { idle, wanted, ready, failed };

  struct spent_file {
    std::filesystem::path path;
    std::optional<sector_checksums> checksums;
  };

  void run(const std::stop_token& stop);
  void make_next(std::unique_lock<std::mutex>& lock, const std::stop_token& stop);
  void remove_one_spent(std::unique_lock<std::mutex>& lock);
  spare_file make_of(spent_file old, const std::stop_token& stop);
  spent_file take_spent();
  [[nodiscard]] std::filesystem::path spare_path() const;

  file_layer& files_;
  const std::filesystem::path directory_;
  const std::uint64_t bytes_;
  const bool background_;

  std::mutex mutex_;
  std::condition_variable_any changed_;
  phase phase_ = phase::idle;
  spare_file spare_;            ///< if ready
  std::exception_ptr failure_;  ///< if failed
  std::vector<spent_file> spent_;
  std::chrono::steady_clock::time_point busy_until_;
  std::jthread worker_;  ///< last member: it ends before the others do
};

}  // namespace bulwark::consensus
