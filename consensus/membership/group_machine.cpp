// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/group_machine.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/core/wire.hpp"

namespace bulwark::consensus {

namespace {

constexpr std::string_view group_mark{
    "\xff\xff\xff\xff"
    "bwmg",
    8};
constexpr char saved_mark = static_cast<char>(0xfe);
constexpr std::uint8_t holds_question_version = 1;
constexpr std::string_view holds{"holds"};
constexpr std::string_view holds_not{"holds not"};

/// These continue the numbers of the membership's commands, so earlier releases reject them as malformed.
constexpr std::string_view founding_prefix{"\x01\x60"};
constexpr std::string_view finalize_prefix{"\x01\x61"};
constexpr std::string_view token_floor_prefix{"\x01\x62"};
/// This follows the format version of a saved membership, so earlier releases refuse the snapshot.
constexpr std::string_view saved_version_prefix{"\x02"};

bytes with_version(std::string_view prefix, std::uint32_t version) {
  bytes encoded{prefix};
  wire_writer{encoded}.put(version);
  return encoded;
}

/// Removes the prefix and the version from `encoded`, if it starts with them.
std::optional<std::uint32_t> take_version(std::string_view& encoded, std::string_view prefix) {
  std::uint32_t version = 0;
  if (!encoded.starts_with(prefix) || !wire_reader{encoded.substr(prefix.size())}.get(version))
    return std::nullopt;
  encoded.remove_prefix(prefix.size() + sizeof version);
  return version;
}

class nothing final : public state_machine {
 public:
  bytes apply(const bytes&) override { return {}; }
  [[nodiscard]] bytes query(const bytes&) const override { return {}; }
  [[nodiscard]] std::optional<bytes> save() const override { return bytes{}; }
  [[nodiscard]] bool restore(std::string_view saved) override { return saved.empty(); }
};

bool is_pristine(const membership_group& group) {
  return group.nodes().view() == 0 && group.names().revision() == 0 && group.children().all().empty();
}

}  // namespace

bytes holds_question(const std::string& name, std::uint64_t token) {
  bytes question{group_mark};
  wire_writer out{question};
  out.put(holds_question_version);
  out.put(token);
  out.put_bytes(name);
  return question;
}

std::optional<bool> holds_in(std::string_view answer) {
  if (answer == holds) return true;
  if (answer == holds_not) return false;
  return std::nullopt;
}

std::unique_ptr<state_machine> no_service() { return std::make_unique<nothing>(); }

bytes group_request(const group_command& what) { return std::string{group_mark} + bulwark::encode(what); }

bytes founding_request(std::uint32_t version) {
  return std::string{group_mark} + with_version(founding_prefix, version);
}

bytes finalize_request(std::uint32_t version) {
  return std::string{group_mark} + with_version(finalize_prefix, version);
}

bytes token_floor_request(std::uint64_t floor) {
  auto command = std::string{group_mark}.append(token_floor_prefix);
  wire_writer{command}.put(floor);
  return command;
}

group_machine::group_machine(std::unique_ptr<state_machine> service, std::shared_ptr<member_board> board)
    : state_machine_decorator{std::move(service), group_mark, saved_mark}, board_{std::move(board)} {}

void group_machine::publish_version() const {
  if (version_ != 0 || !is_pristine(group_))
    board_->raise_cluster_version(std::max(version_, first_cluster_version));
}

bytes group_machine::apply_own(std::string_view command) {
  if (command.starts_with(token_floor_prefix)) {
    group_.raise_tokens(wire_reader{command.substr(token_floor_prefix.size())}.take<std::uint64_t>());
    return {};
  }
  auto version = take_version(command, founding_prefix);
  if (version && (version_ != 0 || !is_pristine(group_))) return {};
  if (!version) version = take_version(command, finalize_prefix);
  if (version) {
    version_ = std::max(version_, *version);
    publish_version();
    return {};
  }
  group_changes changes;
  auto answer = group_.apply(command, changes);
  publish_version();
  board_->publish(group_);
  return answer;
}

bytes group_machine::query_own(std::string_view question) const {
  wire_reader in{question};
  std::uint8_t version = 0;
  std::uint64_t token = 0;
  std::string_view name;
  if (!in.get(version) || version != holds_question_version || !in.get(token) || !in.get_bytes(name))
    return {};
  return bytes{group_.names().check(std::string{name}, token) == registry_error::none ? holds : holds_not};
}

std::optional<bytes> group_machine::save_own() const {
  if (version_ != 0) return with_version(saved_version_prefix, version_) + group_.save();
  return is_pristine(group_) && group_.names().last_token() == 0 ? std::nullopt
                                                                 : std::optional{group_.save()};
}

std::function<void()> group_machine::read_own(std::optional<std::string_view> saved) {
  membership_group group;
  const auto version = saved ? take_version(*saved, saved_version_prefix).value_or(0) : 0;
  if (version > newest_cluster_version || (saved && !group.restore(*saved))) return nullptr;
  return [this, version, group = std::move(group)]() mutable {
    group_ = std::move(group);
    version_ = version;
    publish_version();
    if (!is_pristine(group_)) board_->publish(group_);
  };
}

}  // namespace bulwark::consensus
