// SPDX-License-Identifier: BSD-3-Clause
#include "store_rig.hpp"

#include <stdexcept>

#include "bulwark/kv/lua_engine.hpp"
#include "scripts.hpp"
#include "src/digests.hpp"

namespace bulwark::kv {

store_rig::store_rig() : leader_{make_machine()}, follower_{make_machine()} {}

std::unique_ptr<machine> store_rig::make_machine() {
  return std::make_unique<machine>(
      machine::observer{},
      machine_surroundings{
          .life = ++incarnations_,
          .now = [this] { return now; },
          .scripts = make_lua_engine(),
          .obstacle = [this] { return obstacle; },
          .rules = [this] { return rules; },
          .obstacle_to_types = [this] { return obstacle_to_types; },
          .on_ready = [this](const ready_keys& keys) { blocked.wake(keys); },
          .allows_bounded_batches =
              [this] { return is_finalized && rules == store_rules::fourth && obstacle.empty(); }});
}

void store_rig::restore_follower() {
  follower_ = make_machine();
  const auto from = leader_->begin_save();
  const auto to = follower_->begin_restore();
  for (bool has_more = true; has_more;) {
    std::string piece;
    has_more = from->next(1000, piece);
    if (!to->take(piece)) throw std::logic_error{"a piece of a snapshot is refused"};
  }
  if (!to->finish()) throw std::logic_error{"a snapshot is refused"};
}

void store_rig::pass(std::int64_t ms) {
  now.steady += std::chrono::milliseconds{ms};
  now.wall += ms;
}

std::string store_rig::write(std::string batch) {
  leader_->stamp(batch);
  auto answer = leader_->apply(batch);
  if (const auto other = follower_->apply(batch); other != answer)
    throw std::logic_error{"replicas differ: " + rendered(answer).substr(0, 300) + " and " +
                           rendered(other).substr(0, 300)};
  log.push_back(std::move(batch));
  return answer;
}

void store_rig::update(const client_record& client) {
  std::erase_if(clients_, [&](const client_record& known) { return known.id == client.id; });
  clients_.push_back(client);
}

std::shared_ptr<const store_settings> store_rig::settings() const {
  return stale_settings ? stale_settings : leader_->state().settings;
}

std::string store_rig::hash_of_password(std::string_view password) const { return sha256_of(password); }
std::string store_rig::secret_digits(std::size_t count) const { return random_digits(count); }

std::optional<duration> store_rig::login_turn(const client_record& client) {
  return throttle_.turn_of(client, now.steady);
}

store_client::store_client(store_rig& store, client_record client)
    : store_{store}, conversation_{store.limits, std::move(client), store} {}

std::string store_client::operator()(std::string_view line) { return say(words_of(line)); }

std::string store_client::say(const std::vector<std::string>& words) { return send(multibulk_of(words)); }

std::string store_client::send(const std::string& bytes) {
  using need = conversation::need;
  conversation_.received(bytes);
  std::string out;
  for (;; out += conversation_.take_output()) {
    const auto next_need = conversation_.advance();
    if (next_need == need::submit) {
      const auto [kind, payload, at_most] = conversation_.take_submit();
      if (kind == consensus::request_kind::write && !lost_answers.empty()) {
        if (lost_answers.front()) store_.write(payload);
        lost_answers.pop_front();
        store_.restore_follower();
        store_.fail_over();
        conversation_.answered(consensus::outcome::unknown, {});
        continue;
      }
      conversation_.answered(consensus::outcome::done,
                             kind == consensus::request_kind::write
                                 ? store_.write(payload)
                                 : store_.leader().query(store_.questions.emplace_back(payload)));
    } else if (next_need == need::status) {
      conversation_.status_known(std::nullopt);
    } else if (const auto wait = conversation_.take_wait()) {
      store_.pass(std::chrono::ceil<std::chrono::milliseconds>(*wait).count());
      conversation_.turn_came();
    } else if (next_need == need::input) {
      return out + conversation_.take_output();
    }
  }
}

std::string store_client::transact(const std::vector<std::string>& lines) {
  (*this)("multi");
  for (const auto& line : lines) (*this)(line);
  return (*this)("exec");
}

}  // namespace bulwark::kv
