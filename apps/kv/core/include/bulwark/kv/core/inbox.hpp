// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/kv/core/commands.hpp"
#include "bulwark/kv/core/reply.hpp"
#include "bulwark/kv/core/subscription_kind.hpp"

namespace bulwark::kv {

struct client_record;

/// Of PUBLISH or SPUBLISH.
struct published_message {
  std::uint64_t number = 0;  ///< the log counts them, from 1
  bool is_sharded = false;
  std::string channel{};
  std::string text{};
};

/// Those of one entry of the log.
using published_messages = std::shared_ptr<const std::vector<published_message>>;

/// Decides what one client hears of the messages that its node applies: each that the log has behind its
/// subscription, once and in order, also if the node lags or reads its log again. Not thread-safe.
class inbox {
 public:
  static constexpr std::size_t waiting_bytes_max = 16u << 20;
  static constexpr std::size_t pushed_bytes_max = 64u << 20;  ///< at once

  /// Whether it wants to be given messages.
  [[nodiscard]] bool is_open() const { return is_expecting_ || !since_.empty(); }

  /// A subscription is under way: messages wait until `follow`.
  void expect() { is_expecting_ = true; }
  /// The client's subscriptions may have changed. New ones begin behind so many messages of the log; without
  /// that number they get none. If `changed` is not empty, only those names are looked at.
  void follow(const client_record& client, std::optional<std::uint64_t> behind, arguments_view changed = {});

  void add(published_messages messages);
  /// Writes a push for each that is due. False if one is lost: the client has to know that.
  [[nodiscard]] bool take(reply_builder& pushes);

 private:
  using kind = subscription_kind;

  /// False if that is too much.
  [[nodiscard]] bool push(const published_message& one, reply_builder& pushes) const;

  std::map<std::pair<kind, std::string>, std::uint64_t> since_;
  std::uint64_t heard_ = 0;
  std::vector<published_messages> waiting_;
  std::size_t waiting_bytes_ = 0;
  bool is_expecting_ = false;
};

}  // namespace bulwark::kv
