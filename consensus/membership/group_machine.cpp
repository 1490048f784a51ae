// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/group_machine.hpp"

#include <utility>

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

group_machine::group_machine(std::unique_ptr<state_machine> service, std::shared_ptr<member_board> board)
    : state_machine_decorator{std::move(service), group_mark, saved_mark}, board_{std::move(board)} {}

bytes group_machine::apply_own(std::string_view command) {
  group_changes changes;
  auto answer = group_.apply(command, changes);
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
  return is_pristine(group_) ? std::nullopt : std::optional{group_.save()};
}

std::function<void()> group_machine::read_own(std::optional<std::string_view> saved) {
  membership_group group;
  if (saved && !group.restore(*saved)) return nullptr;
  return [this, group = std::move(group)]() mutable {
    group_ = std::move(group);
    if (!is_pristine(group_)) board_->publish(group_);
  };
}

}  // namespace bulwark::consensus
