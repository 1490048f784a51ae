// SPDX-License-Identifier: BSD-3-Clause
#include "overwritten_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>

#include "all_zero.hpp"
#include "bulwark/actors/errno_error.hpp"

namespace bulwark::consensus {
namespace {

/// Direct I/O writes whole blocks. They are the same blocks that the page cache would write, so a power cut
/// puts their earlier bytes at no greater risk.
class overwritten_file final : public file {
 public:
  overwritten_file(std::unique_ptr<file> cached, const std::filesystem::path& path, std::uint64_t capacity)
      : cached_{std::move(cached)},
        path_{path.string()},
        direct_fd_{capacity % block_bytes == 0 ? ::open(path_.c_str(), O_RDWR | O_DIRECT | O_CLOEXEC) : -1} {
    // Preallocation keeps the file contiguous. If it fails, the writes will report the cause.
    if (direct_fd_ >= 0) ::fallocate(direct_fd_, FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(capacity));
  }

  ~overwritten_file() override { close_direct(); }
  overwritten_file(const overwritten_file&) = delete;
  overwritten_file& operator=(const overwritten_file&) = delete;

  std::size_t write_some_at(std::string_view data, std::uint64_t offset) override {
    if (direct_fd_ >= 0) {
      const auto part = data.substr(0, sizeof(blocks) - offset % block_bytes);
      if (write_directly(part, offset)) return part.size();
      close_direct();
    }
    return write_to_cache(data, offset);
  }

  std::size_t read_at(std::span<char> out, std::uint64_t offset) override {
    return cached_->read_at(out, offset);
  }
  void sync() override {
    cached_->sync();
    unsynced_bytes_ = 0;
  }
  std::uint64_t size() override { return cached_->size(); }
  [[nodiscard]] bool tears_between_sectors() const override { return direct_fd_ >= 0; }

 private:
  static constexpr std::size_t block_bytes = direct_block_bytes;

  struct alignas(block_bytes) blocks {
    std::array<char, 256 * block_bytes> storage;
  };

  std::size_t write_to_cache(std::string_view data, std::uint64_t offset) {
    // One large flush would hold up the small ones of other files for as long as it takes.
    if (unsynced_bytes_ >= 1u << 20) sync();
    // Linux may cache the data of one write call as one unit, and traverse all of it for each later append.
    const auto written = cached_->write_some_at(data.substr(0, 32u << 10), offset);
    unsynced_bytes_ += written;
    return written;
  }

  /// Returns false if the system rejects direct I/O.
  bool write_directly(std::string_view data, std::uint64_t offset) {
    const auto prefix_bytes = offset % block_bytes, begin = offset - prefix_bytes,
               used = prefix_bytes + data.size();
    const auto last_block = (used - 1) / block_bytes * block_bytes, padded_bytes = last_block + block_bytes;
    const auto* out = data.data();
    if (prefix_bytes > 0 || used < padded_bytes || !is_aligned(data)) {
      auto* const copy = buffer_->storage.data();
      if (prefix_bytes > 0) load_block(copy, begin);
      if (used < padded_bytes && (last_block > 0 || prefix_bytes == 0))
        load_block(copy + last_block, begin + last_block);
      data.copy(copy + prefix_bytes, data.size());
      out = copy;
    }
    if (!all_zero(data)) zeros_from_ = std::max(zeros_from_, offset + data.size());
    latest_offset_.reset();
    for (std::size_t done = 0; done < padded_bytes;) {
      const auto written =
          ::pwrite(direct_fd_, out + done, padded_bytes - done, static_cast<off_t>(begin + done));
      if (written == 0) errno = ENOSPC;
      if (written > 0)
        done += static_cast<std::size_t>(written);
      else if (errno == EINVAL)
        return false;
      else if (errno != EINTR)
        throw_errno("write " + path_);
    }
    std::memcpy(latest_block_.data(), out + last_block, block_bytes);
    latest_offset_ = begin + last_block;
    return true;
  }

  static bool is_aligned(std::string_view data) {
    return reinterpret_cast<std::uintptr_t>(data.data()) % block_bytes == 0;
  }

  /// Loads the current contents of a block. Sequential appends never need to read from the file.
  void load_block(char* out, std::uint64_t offset) {
    if (latest_offset_ == offset) {
      std::memcpy(out, latest_block_.data(), block_bytes);
      return;
    }
    const auto bytes_read = offset < zeros_from_ ? cached_->read_at({out, block_bytes}, offset) : 0;
    std::memset(out + bytes_read, 0, block_bytes - bytes_read);
  }

  void close_direct() {
    if (direct_fd_ >= 0) ::close(std::exchange(direct_fd_, -1));
  }

  const std::unique_ptr<file> cached_;
  const std::string path_;
  int direct_fd_;
  const std::unique_ptr<blocks> buffer_ =
      direct_fd_ >= 0 ? std::make_unique_for_overwrite<blocks>() : nullptr;
  std::size_t unsynced_bytes_ = 0;  ///< Counts the bytes written to the page cache since the last sync.
  std::uint64_t zeros_from_ = 0;    ///< Only zeros have been written from this offset on.
  std::array<char, block_bytes> latest_block_{};  ///< Holds the last block written.
  std::optional<std::uint64_t> latest_offset_;
};

}  // namespace

std::unique_ptr<file> with_direct_io(std::unique_ptr<file> cached, const std::filesystem::path& path,
                                     std::uint64_t capacity) {
  return std::make_unique<overwritten_file>(std::move(cached), path, capacity);
}

}  // namespace bulwark::consensus
