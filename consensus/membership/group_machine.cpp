// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/group_machine.hpp"

#include <utility>

#include "bulwark/consensus/core/saved_header.hpp"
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
    : service_{std::move(service)}, board_{std::move(board)} {}

bytes group_machine::apply(const bytes& command) {
  if (!command.starts_with(group_mark)) return service_->apply(command);
  group_changes changes;
  auto answer = group_.apply(std::string_view{command}.substr(group_mark.size()), changes);
  board_->publish(group_);
  return answer;
}

bytes group_machine::query(const bytes& question) const {
  if (!question.starts_with(group_mark)) return service_->query(question);
  wire_reader in{std::string_view{question}.substr(group_mark.size())};
  std::uint8_t version = 0;
  std::uint64_t token = 0;
  std::string_view name;
  if (!in.get(version) || version != holds_question_version || !in.get(token) || !in.get_bytes(name))
    return {};
  return bytes{group_.names().check(std::string{name}, token) == registry_error::none ? holds : holds_not};
}

bool group_machine::may_take_long(std::string_view payload) const {
  return !payload.starts_with(group_mark) && service_->may_take_long(payload);
}

bytes group_machine::saved_group() const {
  if (is_pristine(group_)) return {};
  return saved_header(saved_mark, group_.save());
}

std::optional<bytes> group_machine::save() const {
  auto service = service_->save();
  if (!service) return service;
  return saved_group() + *service;
}

void group_machine::become(membership_group group) {
  group_ = std::move(group);
  if (!is_pristine(group_)) board_->publish(group_);
}

bool group_machine::restore(std::string_view saved) {
  membership_group group;
  const auto parts = split_header(saved_mark, saved);
  if (!parts || (parts->own && !group.restore(*parts->own))) return false;
  if (!service_->restore(parts->rest)) return false;
  become(std::move(group));
  return true;
}

std::unique_ptr<state_cursor> group_machine::begin_save() {
  return save_behind(saved_group(), service_->begin_save());
}

std::unique_ptr<state_restorer> group_machine::begin_restore() {
  const auto group = std::make_shared<membership_group>();
  return restore_behind(
      saved_mark, service_->begin_restore(),
      [group](std::optional<std::string_view> saved) { return !saved || group->restore(*saved); },
      [this, group] { become(std::move(*group)); });
}

}  // namespace bulwark::consensus
