// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/subscription_order.hpp"

#include <utility>

namespace bulwark::kv {
namespace {

bool may_publish(const command_spec& spec, const store_settings& settings) {
  if (spec.id == command_id::exec || spec.id == command_id::session) return true;
  return spec.kind == command_kind::write &&
         (spec.has(trait::on_channels) || spec.counts_its_keys() || !settings.keyspace_events.empty());
}

}  // namespace

bool looks_like_subscription(std::string_view input) {
  constexpr std::size_t name_end_max = 256;
  const auto start = input.substr(0, name_end_max);
  return start.contains("SUBSCRIBE") || start.contains("subscribe");
}

void subscription_order::received(std::size_t bytes, ticket opened) {
  received_bytes_ += bytes;
  if (own_ == ticket::none)
    own_ = opened;
  else if (opened != ticket::none)  // The earlier ticket holds all publishers that this one would hold.
    server_.with_subscription_gate([opened](subscription_gate& gate) { gate.close(opened); });
}

void subscription_order::begin_subscribing() {
  if (own_ == ticket::none)
    server_.with_subscription_gate([this](subscription_gate& gate) { own_ = gate.open(); });
}

void subscription_order::end_subscribing() {
  if (own_ != ticket::none)
    server_.with_subscription_gate(
        [this](subscription_gate& gate) { gate.close(std::exchange(own_, ticket::none)); });
}

bool subscription_order::must_wait(const command_spec& spec, const store_settings& settings,
                                   std::size_t buffered) {
  if (!may_publish(spec, settings) || !server_.may_have_pending_subscriptions()) return false;
  end_subscribing();
  bool is_held = false;
  server_.with_subscription_gate([&](subscription_gate& gate) {
    if (received_bytes_ - buffered >= covered_bytes_) {
      awaited_ = gate.latest();
      covered_bytes_ = received_bytes_;
    }
    is_held = gate.holds(client_, awaited_);
  });
  return is_held;
}

}  // namespace bulwark::kv
