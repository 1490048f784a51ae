// SPDX-License-Identifier: BSD-3-Clause
#include "segment_preparer.hpp"

#include <algorithm>
#include <array>
#include <system_error>
#include <utility>

#include "overwritten_file.hpp"
#include "segment_format.hpp"

namespace bulwark::consensus {
namespace {

/// Chunks are small so that appends to the log can proceed between them.
constexpr std::size_t chunk_bytes = 128u << 10;

/// If the removal fails, the file is removed when the log is next opened.
void remove_if_possible(file_layer& files, const std::filesystem::path& path) {
  try {
    files.remove(path);
  } catch (const std::exception&) {
  }
}

}  // namespace

void write_zeros(file& to, std::uint64_t begin, std::uint64_t end) {
  struct alignas(direct_block_bytes) chunk : std::array<char, chunk_bytes> {};
  // The zeros are on the heap: direct I/O is slower from static zeros, which all map to one shared page.
  static const auto* const zeros = new chunk{};
  for (; begin < end; begin += chunk_bytes)
    write_all_at(to, {zeros->data(), std::min<std::uint64_t>(chunk_bytes, end - begin)}, begin);
}

spare_file make_spare(file_layer& files, const std::filesystem::path& path, std::uint64_t capacity,
                      const std::stop_token& stop, std::string_view front) {
  try {
    spare_file spare{files.overwrite(path, capacity), path};
    for (std::uint64_t done = 0; done < capacity;) {
      if (stop.stop_requested()) {
        files.remove(path);
        return {};
      }
      const auto size = std::min<std::uint64_t>(chunk_bytes, capacity - done);
      const auto front_chunk = front.substr(std::min<std::uint64_t>(done, front.size()), size);
      write_all_at(*spare.handle, front_chunk, done);
      write_zeros(*spare.handle, done + front_chunk.size(), done + size);
      done += size;
    }
    spare.handle->sync();
    return spare;
  } catch (const std::system_error&) {
    remove_if_possible(files, path);  // This frees the space immediately.
    throw;
  }
}

segment_preparer::segment_preparer(file_layer& files, std::filesystem::path directory, std::uint64_t capacity,
                                   bool background)
    : files_{files}, directory_{std::move(directory)}, bytes_{capacity}, background_{background} {
  if (background_) worker_ = std::jthread{[this](const std::stop_token& stop) { run(stop); }};
}

segment_preparer::~segment_preparer() = default;

std::filesystem::path segment_preparer::spare_path() const { return directory_ / "spare.tmp"; }

void segment_preparer::prefetch() {
  if (!background_) return;
  const std::lock_guard lock{mutex_};
  if (phase_ != phase::idle) return;
  phase_ = phase::wanted;
  changed_.notify_all();
}

spare_file segment_preparer::take() {
  if (!background_) return spare_.handle ? std::move(spare_) : make_spare(files_, spare_path(), bytes_);
  std::unique_lock lock{mutex_};
  busy_until_ = std::chrono::steady_clock::now() + busy_for;
  // The cause of an earlier failure, such as a full disk, may be gone. That also holds for an attempt that is
  // still under way. So only the failure of an attempt that began after this call is reported.
  const auto has_no_attempt = [this] { return phase_ != phase::wanted; };
  changed_.wait(lock, has_no_attempt);
  if (phase_ != phase::ready) {
    phase_ = phase::wanted;
    changed_.notify_all();
    changed_.wait(lock, has_no_attempt);
  }
  const bool failed = phase_ == phase::failed;
  phase_ = phase::idle;
  if (failed) std::rethrow_exception(std::exchange(failure_, nullptr));
  return std::move(spare_);
}

void segment_preparer::give_back(spare_file unused) {
  const std::lock_guard lock{mutex_};
  spare_ = std::move(unused);
  phase_ = phase::ready;
}

void segment_preparer::discard(const std::filesystem::path& segment,
                               std::optional<sector_checksums> checksums) {
  const std::lock_guard lock{mutex_};
  if (spent_.size() >= spent_max || std::chrono::steady_clock::now() >= busy_until_)
    return files_.remove(segment);
  auto name = segment;
  name += ".tmp";
  files_.rename(segment, name);
  spent_.push_back({std::move(name), std::move(checksums)});
  changed_.notify_all();
}

void segment_preparer::run(const std::stop_token& stop) {
  std::unique_lock lock{mutex_};
  const auto is_wanted = [this] { return phase_ == phase::wanted; };
  while (changed_.wait(lock, stop, [&] { return is_wanted() || !spent_.empty(); })) {
    // After a stop request, the loop continues until all spent files are removed.
    const auto idle_at = busy_until_;
    if (changed_.wait_until(lock, stop, idle_at, is_wanted) && !stop.stop_requested())
      make_next(lock, stop);
    else if (!spent_.empty())
      remove_one_spent(lock);
    else
      return;
  }
}

void segment_preparer::make_next(std::unique_lock<std::mutex>& lock, const std::stop_token& stop) {
  auto old = take_spent();
  lock.unlock();
  spare_file prepared;
  std::exception_ptr failure;
  try {
    prepared = make_of(std::move(old), stop);
  } catch (...) {
    failure = std::current_exception();
  }
  lock.lock();
  spare_ = std::move(prepared);
  failure_ = failure;
  phase_ = failure ? phase::failed : phase::ready;
  changed_.notify_all();
}

spare_file segment_preparer::make_of(spent_file old, const std::stop_token& stop) {
  if (old.checksums && checksums_offset(bytes_) > 0) {
    try {
      spare_file spare{files_.overwrite(old.path, bytes_), old.path, std::move(old.checksums)};
      if (spare.handle->size() == bytes_) {
        auto table = spare.old->encoded();
        table.resize(bytes_ - checksums_offset(bytes_));
        write_all_at(*spare.handle, table, checksums_offset(bytes_));
        spare.handle->sync();
        if (spare.handle->tears_between_sectors()) return spare;
      }
    } catch (const std::system_error&) {
      remove_if_possible(files_, old.path);
      throw;
    }
  }
  return make_spare(files_, old.path.empty() ? spare_path() : old.path, bytes_, stop);
}

void segment_preparer::remove_one_spent(std::unique_lock<std::mutex>& lock) {
  const auto old = take_spent();
  lock.unlock();
  remove_if_possible(files_, old.path);
  lock.lock();
}

/// Returns an empty path if there is no spent file. @pre mutex_ is held
segment_preparer::spent_file segment_preparer::take_spent() {
  if (spent_.empty()) return {};
  auto newest = std::move(spent_.back());
  spent_.pop_back();
  return newest;
}

}  // namespace bulwark::consensus
