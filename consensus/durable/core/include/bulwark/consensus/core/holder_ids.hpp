// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

namespace bulwark::consensus {

/// Creates the ids of the lease holders of one process. The upper bits of an id stand for the lock on the
/// process's data directory. So an id with the same upper bits that this process has not created belongs to a
/// process that has released the lock, and is dead.
class holder_ids {
 public:
  holder_ids(std::uint64_t lock_hash, std::uint64_t random)
      : lock_{(lock_hash | top_bit) & ~serial_mask}, first_{random} {}

  [[nodiscard]] std::uint64_t next() { return lock_ | ((first_ + created_++) & serial_mask); }

  [[nodiscard]] bool is_of_dead_process(std::uint64_t id) const {
    return (id & ~serial_mask) == lock_ && ((id - first_) & serial_mask) >= created_;
  }

 private:
  static constexpr std::uint64_t serial_mask = (std::uint64_t{1} << 28) - 1;
  static constexpr std::uint64_t top_bit = std::uint64_t{1} << 63;

  std::uint64_t lock_;
  std::uint64_t first_;
  std::uint64_t created_ = 0;
};

}  // namespace bulwark::consensus
