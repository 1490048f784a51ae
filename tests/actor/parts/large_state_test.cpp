// SPDX-License-Identifier: BSD-3-Clause
// Goal: keys, jobs and answers are saved and restored in small pieces while commands go on, in the format of
// either version. Method: the pieces of the real machines are compared with what they saved at once when the
// snapshot began.
#include <gmock/gmock.h>

#include <thread>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "frontends/stored_responses.hpp"
#include "replicated/replicated_envelope.hpp"

namespace bulwark::consensus::large_states {

template <class State>
struct member {
  void agree_on(const state_forms& forms) {
    agreed = forms;
    machine.apply(make_command(forms_word{forms_agreement{1, 0, forms.text()}}, 1));
  }
  template <class Command>
  machine_answer apply(std::size_t kind, const Command& command) {
    const auto* schema = agreed.command(kind).message;
    std::string body;
    detail::append_inspected(body, command, schema);
    return split_reply(
               machine.apply(make_command(kind, ++steps, dropped_fields_seed, nullptr, schema->text, body)))
        .first;
  }
  std::string any_name() { return std::to_string(random.below(300)); }
  [[nodiscard]] std::int64_t now_ms() const { return static_cast<std::int64_t>(steps); }

  replicated_machine<State> machine;
  state_forms agreed;
  random_stream random{1};
  std::uint64_t steps = 0;
};

void change(member<keys::replicated_table>& target) {
  target.apply(0, keys::exchange{.host = {1, 1, target.steps + 1},
                                 .now_ms = target.now_ms(),
                                 .saves = {{target.any_name(), {pack(target.any_name())}},
                                           {target.any_name(), {.default_version = 1}}},
                                 .retention_ms = 100,
                                 .handled = {{"k", target.any_name(), {1}}}});
}

void change(member<jobs::replicated_job_table>& target) {
  target.apply(0, jobs::submit{target.any_name(), "mail", pack(target.any_name()), 0, 1});
  for (const auto action : {jobs::order::retry, jobs::order::cancel})
    target.apply(2, jobs::steer{action, target.any_name()});
}

void change(member<fronts::stored_responses>& target) {
  const auto begun = target.any_name(), ended = target.any_name();
  target.apply(0, fronts::begin_once{begun, 1, begun, 1, false, 300, 1u << 20, target.now_ms()});
  target.apply(1, fronts::end_once{ended, {1, target.random.below(2) == 0 ? 0u : 200u, "answer"}, ended});
}

template <class State>
void check_snapshots() {
  member<State> source;
  const auto version_1 = detail::baseline_of<State>();
  const auto& version_2 = detail::forms_of<State>();
  ASSERT_TRUE(version_2.covers(version_1));
  source.agree_on(version_1);
  for (const auto& next : {version_1, version_2, version_2, version_1, version_1}) {
    for (int step = 0; step < 200; ++step) change(source);
    const auto expected = source.machine.save();
    const auto cursor = source.machine.begin_save();
    EXPECT_EQ(cursor->known_size(), std::nullopt) << "nothing is encoded in advance";
    source.agree_on(next);
    replicated_machine<State> copy;
    const auto restorer = copy.begin_restore();
    bytes saved;
    for (bool has_more = true; has_more; change(source)) {
      bytes piece;
      has_more = cursor->next(1 + source.random.below(100), piece);
      ASSERT_LE(piece.size(), 100u);
      ASSERT_TRUE(restorer->take(piece));
      saved += piece;
    }
    ASSERT_TRUE(restorer->finish());
    EXPECT_TRUE(saved == expected && copy.save() == expected);
    const auto truncated = copy.begin_restore();
    EXPECT_FALSE(truncated->take(saved.substr(0, saved.size() - 1)) && truncated->finish());
  }
}

TEST(large_state, keys_are_saved_as_of_one_moment) { check_snapshots<keys::replicated_table>(); }
TEST(large_state, jobs_are_saved_as_of_one_moment) { check_snapshots<jobs::replicated_job_table>(); }
TEST(large_state, http_answers_are_saved_as_of_one_moment) { check_snapshots<fronts::stored_responses>(); }

TEST(large_state, a_node_that_missed_the_agreement_must_send_its_command_again_in_full) {
  member<keys::replicated_table> target;
  target.agree_on(detail::forms_of<keys::replicated_table>());
  target.agreed = detail::baseline_of<keys::replicated_table>();
  EXPECT_EQ(target.apply(0, keys::exchange{.host = {1, 1, 1}}), machine_answer::other_form);
}

struct slow_ledger {
  using commands = message_list<>;
  using queries = message_list<>;
  int& slow_total() {
    std::this_thread::sleep_for(std::chrono::milliseconds{110});
    return total;
  }
  int total = 0;
};
BULWARK_OBJECT(slow_ledger, BULWARK_FIELD(slow_total()))

TEST(large_state, an_application_state_that_is_slow_to_save_is_named_in_the_status) {
  EXPECT_NE(replicated_machine<slow_ledger>{}.begin_save(), nullptr);
  EXPECT_TRUE(process_warnings().clear("slow-snapshot/slow_ledger"));
}

}  // namespace bulwark::consensus::large_states
