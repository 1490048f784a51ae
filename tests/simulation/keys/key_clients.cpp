// SPDX-License-Identifier: BSD-3-Clause
#include "key_clients.hpp"

#include <algorithm>

namespace bulwark::consensus::keys::simulation {

void key_clients::start_operation() {
  const auto key = any_key(), other = any_key();
  if (world_.chance(30)) {
    world_.send(key, plain_message{}, {});
  } else if (world_.chance(25)) {
    const auto script = new_write(key);
    for (int copy = 0; copy < 3; ++copy) call_until_answered(key, script);
  } else if (key < other && world_.chance(50)) {
    take_step({{"name", 1, ++last_number_},
               {{key, new_write(key)}, {other, world_.chance(70) ? new_write(other) : handler_script{}}}});
  } else {
    world_.send(key, plain_message{}, new_write(key));
  }
}

handler_script key_clients::new_write(const std::string& key) {
  handler_script script{"mark-" + std::to_string(++last_number_)};
  if (world_.chance(60)) return script;
  const auto receiver = world_.chance(20) ? key : any_key();
  script.reminds = receiver == key;
  if (!script.reminds) script.sends_to = receiver;
  world_.model.expect_echo(script.appends, receiver);
  return script;
}

void key_clients::call_until_answered(const std::string& key, const handler_script& script) {
  world_.send(key, idempotent_call{script.appends, 1}, script,
              [=, this](const key_reply& answer, const key_log* shown) {
                const auto* stored = std::get_if<packed>(&answer);
                if (!stored)
                  return world_.after(world_.up_to(2s), [=, this] { call_until_answered(key, script); });
                require(stored->bytes.ends_with(script.appends + ' '),
                        "a repeated call gets the first reply");
                if (!shown) ++world_.seen["replayed"];
              });
}

void key_clients::take_step(const running_attempt& attempt) {
  using key_control::lock_step;
  const auto step = static_cast<lock_step>(attempt.steps_done / attempt.keys.size());
  const auto index = attempt.steps_done % attempt.keys.size();
  if (step == lock_step::commit || world_.fault(2)) return finish(attempt, step == lock_step::commit);
  if (step == lock_step::prepare && index == 0 && attempt.offers.empty() && world_.chance(60))
    return collect_offers(attempt, 0);
  const lock_operation operation{step, attempt.id, 500ms, 1, step == lock_step::acquire && world_.chance(20)};
  world_.send(attempt.keys[index].key, operation, attempt.keys[index].script,
              [=, this](const key_reply& answer, const key_log* shown) {
                auto next = attempt;
                if (std::holds_alternative<host_error>(answer) || (step == lock_step::call && !shown))
                  return finish(next, false);
                if (operation.only_if_free && !std::get<bool>(answer)) return finish(next, false);
                auto& key = next.keys[index];
                if (step == lock_step::call) key.shown = *shown;
                if (step == lock_step::prepare)
                  require(std::get<bool>(answer) != key.script.appends.empty(),
                          "a key says whether it has changed");
                ++next.steps_done;
                take_step(next);
              });
}

void key_clients::collect_offers(const running_attempt& attempt, std::size_t index) {
  if (index == attempt.keys.size() && world_.chance(10)) return take_step(attempt);
  if (index == attempt.keys.size())
    return world_.after(world_.up_to(world_.fault(25) ? 5s : 10ms), [=, this] { commit(attempt); });
  world_.send(attempt.keys[index].key, lock_operation{key_control::lock_step::offer, attempt.id, {}, 1}, {},
              [=, this](const key_reply& answer, const key_log*) {
                const auto* offer = std::get_if<std::shared_ptr<commit_offer>>(&answer);
                if (!offer) return finish(attempt, false);
                if ((*offer)->kind == offer_kind::declined) return take_step(attempt);
                auto next = attempt;
                if ((*offer)->kind == offer_kind::offered) next.offers.push_back(**offer);
                // This stands for a late one, from before the attempt took the key.
                if (world_.fault(20))
                  world_.send(
                      attempt.keys[index].key,
                      lock_operation{key_control::lock_step::abort, {attempt.id.name, 0, attempt.id.number}},
                      {});
                collect_offers(next, index + 1);
              });
}

void key_clients::commit(const running_attempt& attempt) {
  using key_control::lock_step;
  const auto revision = world_.commit(attempt.offers);
  ++world_.seen[revision > 0 ? "committed at once" : "fenced"];
  lock_operation notice{.step = revision > 0 ? lock_step::committed : lock_step::withdraw,
                        .attempt = attempt.id,
                        .revision = revision};
  if (world_.fault(10)) notice = {lock_step::committed, attempt.id};
  for (const auto& [key, script, shown] : attempt.keys) {
    if (revision > 0) {
      world_.model.expect_prefix(key, shown);
    } else {
      world_.model.expect_never(script.appends);
    }
    if (!world_.fault(15)) world_.send(key, notice, {});
  }
}

void key_clients::finish(const running_attempt& attempt, bool is_prepared) {
  const bool has_committed = world_.decide(attempt.id, is_prepared);
  ++world_.seen[has_committed ? "committed" : "aborted"];
  for (const auto& [key, script, shown] : attempt.keys) {
    if (has_committed) {
      world_.model.expect_prefix(key, shown);
    } else {
      world_.model.expect_never(script.appends);
    }
    if (!world_.fault(15)) world_.send_decision(key, attempt.id);
  }
}

}  // namespace bulwark::consensus::keys::simulation
