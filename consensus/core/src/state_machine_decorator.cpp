// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/state_machine_decorator.hpp"

#include <utility>

#include "bulwark/consensus/core/saved_header.hpp"

namespace bulwark::consensus {

state_machine_decorator::state_machine_decorator(std::unique_ptr<state_machine> service,
                                                 std::string_view mark, char saved_mark)
    : service_{std::move(service)}, mark_{mark}, saved_mark_{saved_mark} {}

bytes state_machine_decorator::apply(const bytes& command) {
  if (command.starts_with(mark_)) return apply_own(std::string_view{command}.substr(mark_.size()));
  if (auto reply = rejection()) return *std::move(reply);
  return service_->apply(command);
}

bytes state_machine_decorator::query(const bytes& question) const {
  if (!question.starts_with(mark_)) return service_->query(question);
  return query_own(std::string_view{question}.substr(mark_.size()));
}

bool state_machine_decorator::may_take_long(std::string_view payload) const {
  return !payload.starts_with(mark_) && service_->may_take_long(payload);
}

bytes state_machine_decorator::header() const {
  const auto own_state = save_own();
  return own_state ? saved_header(saved_mark_, *own_state) : bytes{};
}

std::optional<bytes> state_machine_decorator::save() const {
  const auto service_state = service_->save();
  return service_state ? std::optional{header() + *service_state} : std::nullopt;
}

bool state_machine_decorator::restore(std::string_view saved) {
  const auto parts = split_header(saved_mark_, saved);
  if (!parts) return false;
  const auto install = read_own(parts->own);
  if (!install || !service_->restore(parts->rest)) return false;
  install();
  return true;
}

std::unique_ptr<state_cursor> state_machine_decorator::begin_save() {
  return save_behind(header(), service_->begin_save());
}

std::unique_ptr<state_cursor> state_machine_decorator::begin_comparison() {
  return save_behind(header(), service_->begin_comparison());
}

std::unique_ptr<state_restorer> state_machine_decorator::begin_restore() {
  const auto install = std::make_shared<std::function<void()>>();
  const auto read = [this, install](std::optional<std::string_view> saved) {
    *install = read_own(saved);
    return *install != nullptr;
  };
  return restore_behind(saved_mark_, service_->begin_restore(), read, [install] { (*install)(); });
}

}  // namespace bulwark::consensus
