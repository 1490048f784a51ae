// SPDX-License-Identifier: BSD-3-Clause
// Goal: members that run different versions of a program keep the same state. New fields are used once all
// members know them, and older data gets their defaults. A member that cannot read the state stays passive
// until it is sent a state that it can read.
// Method: the state machines of two versions apply the same payloads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "two_versions.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;
using old_machine = replicated_machine<first::book>;
using new_machine = replicated_machine<second::book>;
using ::testing::ElementsAre;

const auto& old_schemas = consensus::detail::forms_of<first::book>();
const auto& new_schemas = consensus::detail::forms_of<second::book>();

/// Encodes `message` as the proxy would. The result is empty if the proxy would hold the command back.
template <class Message>
bytes written(const state_forms& agreed, std::size_t kind, const Message& message) {
  const auto encoded = consensus::detail::write_message(message);
  if (!agreed) return make_command(kind, 1000, 42, nullptr, encoded.body);
  const auto* schema = agreed.command(kind).message;
  std::string body = encoded.body;
  if (!schema) return {};
  if (schema->text != encoded.form->text) {
    body.clear();
    if (!encoded.shorten(encoded.body, *schema, body)) return {};
  }
  return make_command(kind, 1000, 42, nullptr, schema->text, body);
}

machine_answer answer_to(state_machine& member, const bytes& command) {
  return split_reply(member.apply(command)).first;
}

template <class Machine>
void agree(Machine& member, const state_forms& schemas, std::uint64_t giver = 0) {
  member.apply(make_command(forms_word{forms_agreement{7, giver, schemas.text()}}, 1000));
}

TEST(versions, what_an_older_program_saved_reads_with_the_values_of_new_fields) {
  old_machine before;
  before.apply(written({}, 0, first::place{"a", 3}));
  before.apply(written({}, 0, first::place{"b", 4}));
  new_machine after;
  ASSERT_TRUE(after.restore(*before.save()));
  EXPECT_EQ(after.state().all.at("b").pieces, 4U);
  EXPECT_EQ(after.state().all.at("b").note, "none");
  EXPECT_EQ(after.state().seen, 0U);
  EXPECT_EQ(answer_to(after, written({}, 0, first::place{"c", 5})), machine_answer::reply)
      << "and so do the commands in its log";
  EXPECT_EQ(after.state().all.at("c").note, "none");
}

TEST(versions, members_of_both_keep_the_same_bytes_until_all_know_the_new_fields) {
  old_machine old_member;
  new_machine new_member;
  new_machine late;
  for (state_machine* member :
       {static_cast<state_machine*>(&old_member), static_cast<state_machine*>(&new_member)}) {
    agree(*member, old_schemas);
    member->apply(written(old_schemas, 0, first::place{"a", 3}));
    EXPECT_EQ(answer_to(*member, written(old_schemas, 0, second::place{"b", 4, ""})),
              machine_answer::formed_reply);
  }
  EXPECT_EQ(old_member.save(), new_member.save());
  EXPECT_EQ(written(old_schemas, 0, second::place{"b", 4, "a note"}), "")
      << "it waits: the note would be lost";
  EXPECT_EQ(written(old_schemas, 1, second::cancel{"b"}), "");

  ASSERT_TRUE(late.restore(*old_member.save()));  // Its `seen` is lower than that of `new_member`.
  agree(new_member, new_schemas);
  agree(late, new_schemas);
  EXPECT_EQ(new_member.save(), late.save());
  for (auto* member : {&new_member, &late})
    EXPECT_EQ(answer_to(*member, written(new_schemas, 0, second::place{"b", 4, "a note"})),
              machine_answer::formed_reply);
  EXPECT_EQ(late.state().all.at("b").note, "a note");
  EXPECT_EQ(late.state().seen, 1U);
  EXPECT_EQ(new_member.save(), late.save());
}

TEST(versions, a_command_that_is_not_written_as_agreed_changes_nothing_anywhere) {
  old_machine old_member;
  new_machine new_member;
  agree(old_member, old_schemas);
  agree(new_member, old_schemas);
  for (const auto& mismatched :
       {written(new_schemas, 0, second::place{"a", 1, "x"}), written({}, 0, first::place{"a", 1}),
        written(new_schemas, 1, second::cancel{"a"})}) {
    EXPECT_EQ(answer_to(old_member, mismatched), machine_answer::other_form);
    EXPECT_EQ(answer_to(new_member, mismatched), machine_answer::other_form);
  }
  EXPECT_TRUE(old_member.state().all.empty() && new_member.state().all.empty());
  EXPECT_TRUE(old_member.understands());
}

TEST(versions, an_old_program_takes_no_state_that_it_cannot_read_and_waits_for_another) {
  const auto table = std::make_shared<schema_table>();
  std::string transferred;
  table->join(5, [&transferred](const schema_table::news& update) {
    if (update.state) transferred = *update.state;
  });
  new_machine giver{table};
  agree(giver, new_schemas);
  giver.apply(written(new_schemas, 0, second::place{"a", 3, "a note"}));

  old_machine rolled_back;
  EXPECT_FALSE(rolled_back.restore(*giver.save()));
  const auto restorer = rolled_back.begin_restore();
  ASSERT_TRUE(restorer->take(*giver.save()) && restorer->finish());
  EXPECT_FALSE(rolled_back.understands());
  EXPECT_EQ(rolled_back.save(), std::nullopt);
  EXPECT_EQ(answer_to(rolled_back, written(new_schemas, 0, first::place{"b", 1})),
            machine_answer::not_understood);

  agree(rolled_back, old_schemas, 5);
  agree(giver, old_schemas, 5);
  ASSERT_FALSE(transferred.empty());
  const auto meanwhile = written(old_schemas, 0, first::place{"c", 9});
  rolled_back.apply(meanwhile);
  giver.apply(meanwhile);
  for (std::size_t offset = 0; offset < transferred.size(); offset += 10)
    rolled_back.apply(make_command(
        forms_word{state_part{7, offset, transferred.size(), transferred.substr(offset, 10)}}, 1000));
  EXPECT_TRUE(rolled_back.understands());
  EXPECT_EQ(rolled_back.state().all.at("a").pieces, 3U);
  EXPECT_EQ(rolled_back.save(), giver.save());
}

TEST(versions, programs_that_do_not_know_what_members_say_of_forms_pass_it_over) {
  session_table earlier;  // In every version, a command with a session passes this table first.
  EXPECT_EQ(earlier.begin("\xff"
                          "bulwark forms",
                          2),
            session_table::verdict::unknown);
  EXPECT_EQ(earlier.size(), 0U);
}

/// Returns the agreement that these answers lead to: "old", "new" or "nothing new", followed by "+ state" if
/// the state is transferred.
std::string outcome_of(const std::vector<std::pair<const state_forms*, bool>>& answers,
                       const state_forms& agreed, std::size_t members = 3) {
  std::vector<forms_answer> responses;
  responses.reserve(answers.size());
  for (const auto& [known_schemas, understands] : answers)
    responses.push_back({1, responses.size() + 1, understands, known_schemas->text()});
  const auto next = conclude(responses, agreed, members);
  if (!next) return "nothing new";
  return (next->forms == old_schemas.text() ? "old" : "new") +
         std::string{next->giver != 0 ? " + state" : ""};
}

TEST(versions, new_fields_need_all_members_and_are_given_up_by_most) {
  const auto* older = &old_schemas;
  const auto* newer = &new_schemas;
  EXPECT_EQ(outcome_of({{older, true}, {older, true}}, {}), "nothing new") << "one has not answered";
  EXPECT_EQ(outcome_of({{older, true}, {older, true}, {older, true}}, {}), "old");
  EXPECT_EQ(outcome_of({{newer, true}, {older, true}, {older, true}}, {}), "old");
  EXPECT_EQ(outcome_of({{newer, true}, {newer, true}, {older, true}}, old_schemas), "nothing new");
  EXPECT_EQ(outcome_of({{newer, true}, {newer, true}, {newer, true}}, old_schemas), "new");
  EXPECT_EQ(outcome_of({{newer, true}, {newer, true}, {older, false}}, new_schemas), "nothing new")
      << "one old program takes nothing from the others";
  EXPECT_EQ(outcome_of({{newer, true}, {older, false}, {older, false}}, new_schemas), "old + state");
  EXPECT_EQ(outcome_of({{newer, true}, {older, false}, {older, true}}, old_schemas), "old + state");
  EXPECT_EQ(outcome_of({{older, false}, {older, false}, {older, false}}, new_schemas), "old");
}

TEST(versions, forms_say_how_bytes_are_laid_out) {
  EXPECT_EQ(old_schemas.text(), "(((s4)(4))((s)(4))([<s(4)>]))");
  EXPECT_EQ(new_schemas.text(), "(((s4s)(4s)(s)1)((s)(4s))([<s(4s)>]8))");
  EXPECT_TRUE(new_schemas.covers(old_schemas));
  EXPECT_FALSE(old_schemas.covers(new_schemas));
  for (const auto* malformed : {"", "(", "((s))", "(()()s)x", "(()()[)", "(()()^3)", "((s)()s)"})
    EXPECT_FALSE(state_forms{malformed}) << malformed;
}

struct branch {
  std::string name;
  std::vector<branch> parts;
};
BULWARK_OBJECT(branch, BULWARK_FIELD(name), BULWARK_FIELD(parts))

TEST(versions, a_type_that_contains_itself_has_a_form) {
  EXPECT_EQ(form_of<branch>()->text(), "(s[^0])");
  const branch tree{"a", {{"b", {}}, {"c", {{"d", {}}}}}};
  std::string saved;
  consensus::detail::append_inspected(saved, tree);
  const auto skipped = pass_over(form_of<branch>()->root(), saved);
  EXPECT_TRUE(skipped.is_whole && !skipped.is_blank);
  EXPECT_EQ(skipped.bytes, saved.size());
}

}  // namespace
}  // namespace bulwark::test
