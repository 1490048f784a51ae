// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "bulwark/kv/core/keyspace_walk.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "entry_restorer.hpp"

namespace bulwark::kv {

/// A machine piece by piece.
class machine_cursor final : public consensus::state_cursor {
 public:
  explicit machine_cursor(const store_state& of);

  bool next(std::size_t bytes_max, consensus::bytes& piece) override;

 private:
  struct database {
    std::string ahead;  ///< what stands before the keys
    std::shared_ptr<keyspace_walk> keys;
  };

  std::deque<database> databases_;  ///< those that are not given completely
  std::string rest_;
  std::size_t given_ = 0;  ///< of that
};

/// Makes a machine what was saved, key by key.
class machine_restorer final : public consensus::state_restorer {
 public:
  explicit machine_restorer(machine& to) : to_{to} {}

  bool take(std::string_view piece) override;
  bool finish() override;

 private:
  enum class part { version, size, beginning, keys, next_database, rest };

  /// One more thing, if all of it is there: then true.
  bool read(std::string_view& from);
  bool read_key(std::string_view& from);
  keyspace& current_database();
  [[nodiscard]] bool has_sessions() const { return version_ > 1; }

  machine& to_;
  part next_ = part::version;
  std::string left_;  ///< not read yet, less than one thing
  bool good_ = true;
  std::uint8_t version_ = 0;
  std::uint8_t database_ = 0;
  entry_restorer entries_;
  std::uint64_t keys_bytes_ = 0;  ///< still to come, by the size in front; not known without sessions
  std::uint64_t keys_ = 0;        ///< still to come
  std::string rest_;              ///< behind the keys
};

}  // namespace bulwark::kv
