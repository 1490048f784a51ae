// SPDX-License-Identifier: BSD-3-Clause
#include "round_mail.hpp"

#include <caf/all.hpp>

namespace bulwark::kv {

void round_mail::hold_during(const std::function<void()>& round) {
  is_in_round_ = true;
  round();
  is_in_round_ = false;
  send_held();
}

void round_mail::send(const caf::actor& session, letter content) {
  held_.emplace_back(session, std::move(content));
  if (!is_in_round_) send_held();
}

void round_mail::send_held() {
  for (auto& held : held_)
    std::visit([&held](auto& message) { caf::anon_send(held.first, std::move(message)); }, held.second);
  held_.clear();
}

}  // namespace bulwark::kv
