// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "bulwark/consensus/core/key_table.hpp"

namespace bulwark::consensus::keys::simulation {

/// The state of a simulated key lists the unique marks that its handlers have appended, as in "a1 b2 ".
using key_log = std::string;

/// A state begins with a byte that alternates with each mark, so a patch against the wrong base damages it.
[[nodiscard]] packed state_with(const key_log& log);
[[nodiscard]] key_log log_in(const packed& state);

/// The reference model: each key is a log that only grows, and the table has the true one. Its functions
/// throw std::logic_error if a host has broken a guarantee.
class key_model {
 public:
  explicit key_model(const key_table& table) : table_{table} {}

  [[nodiscard]] kept_key record_of(const std::string& key) const;
  [[nodiscard]] key_log log_of(const std::string& key) const { return log_in(record_of(key).state); }

  /// Call this after the table has applied a save.
  void check_growth(const std::string& key);
  /// A reply is linearizable if it shows at least what was saved when its request arrived, and at most what
  /// is saved now.
  void check_reply(const std::string& key, const key_log& at_arrival, const key_log& shown) const;

  // check_end() verifies these expectations.
  void expect_never(const std::string& mark) { forbidden_.insert(mark); }
  void expect_prefix(const std::string& key, const key_log& log) { prefixes_.emplace_back(key, log); }
  /// The mark's echo() appears in `receiver` if and only if the mark itself is saved. Echoes from another key
  /// keep their order.
  void expect_echo(const std::string& mark, const std::string& receiver) { echoes_[mark] = receiver; }
  void check_end() const;
  void check_index() const;
  [[nodiscard]] bool was_saved(const std::string& key, outbox_position message) const {
    return saved_messages_.contains({key, message});
  }

 private:
  const key_table& table_;
  std::set<std::pair<std::string, outbox_position>> saved_messages_;
  std::map<std::string, key_log> logs_;
  std::set<std::string> forbidden_;
  std::vector<std::pair<std::string, key_log>> prefixes_;
  std::map<std::string, std::string> echoes_;
};

[[nodiscard]] inline std::string echo(const std::string& mark) { return "echo-" + mark; }

void require(bool holds, const std::string& guarantee);

}  // namespace bulwark::consensus::keys::simulation
