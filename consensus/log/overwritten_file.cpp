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

/// Direct I/O takes whole blocks. It writes those that the page cache would write, so a power cut can do no
/// more to their earlier bytes.
class overwritten_file final : public file {
 public:
  overwritten_file(std::unique_ptr<file> cached, const std::filesystem::path& path, std::uint64_t capacity)
      : cached_{std::move(cached)},
        path_{path.string()},
        direct_{capacity % block_bytes == 0 ? ::open(path_.c_str(), O_RDWR | O_DIRECT | O_CLOEXEC) : -1} {
    // So that it lies in one piece. If that fails, the writes tell why.
    if (direct_ >= 0) ::fallocate(direct_, FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(capacity));
  }

  ~overwritten_file() override { give_direct_up(); }
  overwritten_file(const overwritten_file&) = delete;
  overwritten_file& operator=(const overwritten_file&) = delete;

  std::size_t write_some_at(std::string_view data, std::uint64_t offset) override {
    if (direct_ >= 0) {
      const auto part = data.substr(0, sizeof(blocks) - offset % block_bytes);
      if (write_directly(part, offset)) return part.size();
      give_direct_up();
    }
    return write_to_cache(data, offset);
  }

  std::size_t read_at(std::span<char> out, std::uint64_t offset) override {
    return cached_->read_at(out, offset);
  }
  void sync() override {
    cached_->sync();
    unsynced_ = 0;
  }
  std::uint64_t size() override { return cached_->size(); }
  [[nodiscard]] bool tears_between_sectors() const override { return direct_ >= 0; }

 private:
  static constexpr std::size_t block_bytes = direct_block_bytes;

  struct alignas(block_bytes) blocks {
    std::array<char, 256 * block_bytes> all;
  };

  std::size_t write_to_cache(std::string_view data, std::uint64_t offset) {
    // One large flush would hold up the small ones of other files for as long as it takes.
    if (unsynced_ >= 1u << 20) sync();
    // Linux may cache what one call writes as one unit, and go through all of that for each append into it.
    const auto put = cached_->write_some_at(data.substr(0, 32u << 10), offset);
    unsynced_ += put;
    return put;
  }

  /// False if the system does not take it this way.
  bool write_directly(std::string_view data, std::uint64_t offset) {
    const auto before = offset % block_bytes, begin = offset - before, used = before + data.size();
    const auto last = (used - 1) / block_bytes * block_bytes, whole = last + block_bytes;
    const auto* out = data.data();
    if (before > 0 || used < whole || !is_aligned(data)) {
      auto* const copy = buffer_->all.data();
      if (before > 0) load_block(copy, begin);
      if (used < whole && (last > 0 || before == 0)) load_block(copy + last, begin + last);
      data.copy(copy + before, data.size());
      out = copy;
    }
    if (!all_zero(data)) zeros_from_ = std::max(zeros_from_, offset + data.size());
    latest_at_.reset();
    for (std::size_t done = 0; done < whole;) {
      const auto put = ::pwrite(direct_, out + done, whole - done, static_cast<off_t>(begin + done));
      if (put == 0) errno = ENOSPC;
      if (put > 0)
        done += static_cast<std::size_t>(put);
      else if (errno == EINVAL)
        return false;
      else if (errno != EINTR)
        throw_errno("write " + path_);
    }
    std::memcpy(latest_.data(), out + last, block_bytes);
    latest_at_ = begin + last;
    return true;
  }

  static bool is_aligned(std::string_view data) {
    return reinterpret_cast<std::uintptr_t>(data.data()) % block_bytes == 0;
  }

  /// Who appends never reads for it.
  void load_block(char* out, std::uint64_t at) {
    if (latest_at_ == at) {
      std::memcpy(out, latest_.data(), block_bytes);
      return;
    }
    const auto got = at < zeros_from_ ? cached_->read_at({out, block_bytes}, at) : 0;
    std::memset(out + got, 0, block_bytes - got);
  }

  void give_direct_up() {
    if (direct_ >= 0) ::close(std::exchange(direct_, -1));
  }

  const std::unique_ptr<file> cached_;
  const std::string path_;
  int direct_;
  const std::unique_ptr<blocks> buffer_ = direct_ >= 0 ? std::make_unique_for_overwrite<blocks>() : nullptr;
  std::size_t unsynced_ = 0;                ///< bytes in the cache
  std::uint64_t zeros_from_ = 0;            ///< nothing else was written from here on
  std::array<char, block_bytes> latest_{};  ///< the block that was written last
  std::optional<std::uint64_t> latest_at_;
};

}  // namespace

std::unique_ptr<file> past_the_cache(std::unique_ptr<file> cached, const std::filesystem::path& path,
                                     std::uint64_t capacity) {
  return std::make_unique<overwritten_file>(std::move(cached), path, capacity);
}

}  // namespace bulwark::consensus
