// SPDX-License-Identifier: BSD-3-Clause
// Goal: members that run different versions of a program keep the same state: new fields are used once all
// know them, what is older reads with the values of new ones, and whoever cannot read the state takes no part
// in it until somebody hands over one that it can. Method: the machines of two versions side by side, fed
// with the same payloads.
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

const auto& old_forms = consensus::detail::forms_of<first::book>();
const auto& new_forms = consensus::detail::forms_of<second::book>();

/// As the actor in front writes it; nothing if it would wait.
template <class Message>
bytes written(const state_forms& agreed, std::size_t kind, const Message& what) {
  const auto own = consensus::detail::write_message(what);
  if (!agreed) return make_command(kind, 1000, 42, nullptr, own.body);
  const auto* as = agreed.command(kind).message;
  std::string body = own.body;
  if (!as || (as->text != own.form->text && (body.clear(), !own.shorten(own.body, *as, body)))) return {};
  return make_command(kind, 1000, 42, nullptr, as->text, body);
}

machine_answer answer_to(state_machine& member, const bytes& command) {
  return split_reply(member.apply(command)).first;
}

template <class Machine>
void agree(Machine& member, const state_forms& on, std::uint64_t giver = 0) {
  member.apply(make_command(forms_word{forms_agreement{7, giver, on.text()}}, 1000));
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
  old_machine one;
  new_machine other;
  new_machine late;
  for (state_machine* each : {static_cast<state_machine*>(&one), static_cast<state_machine*>(&other)}) {
    agree(*each, old_forms);
    each->apply(written(old_forms, 0, first::place{"a", 3}));
    EXPECT_EQ(answer_to(*each, written(old_forms, 0, second::place{"b", 4, ""})),
              machine_answer::formed_reply);
  }
  EXPECT_EQ(one.save(), other.save());
  EXPECT_EQ(written(old_forms, 0, second::place{"b", 4, "a note"}), "") << "it waits: the note would be lost";
  EXPECT_EQ(written(old_forms, 1, second::cancel{"b"}), "");

  ASSERT_TRUE(late.restore(*one.save()));  // it has counted less than `other`
  agree(other, new_forms);
  agree(late, new_forms);
  EXPECT_EQ(other.save(), late.save());
  for (auto* each : {&other, &late})
    EXPECT_EQ(answer_to(*each, written(new_forms, 0, second::place{"b", 4, "a note"})),
              machine_answer::formed_reply);
  EXPECT_EQ(late.state().all.at("b").note, "a note");
  EXPECT_EQ(late.state().seen, 1U);
  EXPECT_EQ(other.save(), late.save());
}

TEST(versions, a_command_that_is_not_written_as_agreed_changes_nothing_anywhere) {
  old_machine one;
  new_machine other;
  agree(one, old_forms);
  agree(other, old_forms);
  for (const auto& strange :
       {written(new_forms, 0, second::place{"a", 1, "x"}), written({}, 0, first::place{"a", 1}),
        written(new_forms, 1, second::cancel{"a"})}) {
    EXPECT_EQ(answer_to(one, strange), machine_answer::other_form);
    EXPECT_EQ(answer_to(other, strange), machine_answer::other_form);
  }
  EXPECT_TRUE(one.state().all.empty() && other.state().all.empty());
  EXPECT_TRUE(one.understands());
}

TEST(versions, an_old_program_takes_no_state_that_it_cannot_read_and_waits_for_another) {
  const auto board = std::make_shared<schema_table>();
  std::string handed;
  board->join(5, [&handed](const schema_table::news& what) {
    if (what.state) handed = *what.state;
  });
  new_machine giver{board};
  agree(giver, new_forms);
  giver.apply(written(new_forms, 0, second::place{"a", 3, "a note"}));

  old_machine back;
  EXPECT_FALSE(back.restore(*giver.save()));
  const auto restorer = back.begin_restore();
  ASSERT_TRUE(restorer->take(*giver.save()) && restorer->finish());
  EXPECT_FALSE(back.understands());
  EXPECT_EQ(back.save(), std::nullopt);
  EXPECT_EQ(answer_to(back, written(new_forms, 0, first::place{"b", 1})), machine_answer::not_understood);

  agree(back, old_forms, 5);
  agree(giver, old_forms, 5);
  ASSERT_FALSE(handed.empty());
  const auto meanwhile = written(old_forms, 0, first::place{"c", 9});
  back.apply(meanwhile);
  giver.apply(meanwhile);
  for (std::size_t at = 0; at < handed.size(); at += 10)
    back.apply(make_command(forms_word{state_part{7, at, handed.size(), handed.substr(at, 10)}}, 1000));
  EXPECT_TRUE(back.understands());
  EXPECT_EQ(back.state().all.at("a").pieces, 3U);
  EXPECT_EQ(back.save(), giver.save());
}

TEST(versions, programs_that_do_not_know_what_members_say_of_forms_pass_it_over) {
  session_table earlier;  // what a command of a session meets first, in all versions
  EXPECT_EQ(earlier.begin("\xff"
                          "bulwark forms",
                          2),
            session_table::verdict::unknown);
  EXPECT_EQ(earlier.size(), 0U);
}

/// What is agreed on after these answers: "old", "new", "nothing new", and "+ state" if it is handed over.
std::string outcome_of(const std::vector<std::pair<const state_forms*, bool>>& answers,
                       const state_forms& agreed, std::size_t members = 3) {
  std::vector<forms_answer> all;
  all.reserve(answers.size());
  for (const auto& [knows, understands] : answers)
    all.push_back({1, all.size() + 1, understands, knows->text()});
  const auto next = conclude(all, agreed, members);
  if (!next) return "nothing new";
  return (next->forms == old_forms.text() ? "old" : "new") + std::string{next->giver != 0 ? " + state" : ""};
}

TEST(versions, new_fields_need_all_members_and_are_given_up_by_most) {
  const auto* older = &old_forms;
  const auto* newer = &new_forms;
  EXPECT_EQ(outcome_of({{older, true}, {older, true}}, {}), "nothing new") << "one has not answered";
  EXPECT_EQ(outcome_of({{older, true}, {older, true}, {older, true}}, {}), "old");
  EXPECT_EQ(outcome_of({{newer, true}, {older, true}, {older, true}}, {}), "old");
  EXPECT_EQ(outcome_of({{newer, true}, {newer, true}, {older, true}}, old_forms), "nothing new");
  EXPECT_EQ(outcome_of({{newer, true}, {newer, true}, {newer, true}}, old_forms), "new");
  EXPECT_EQ(outcome_of({{newer, true}, {newer, true}, {older, false}}, new_forms), "nothing new")
      << "one old program takes nothing from the others";
  EXPECT_EQ(outcome_of({{newer, true}, {older, false}, {older, false}}, new_forms), "old + state");
  EXPECT_EQ(outcome_of({{newer, true}, {older, false}, {older, true}}, old_forms), "old + state");
  EXPECT_EQ(outcome_of({{older, false}, {older, false}, {older, false}}, new_forms), "old");
}

TEST(versions, forms_say_how_bytes_are_laid_out) {
  EXPECT_EQ(old_forms.text(), "(((s4)(4))((s)(4))([<s(4)>]))");
  EXPECT_EQ(new_forms.text(), "(((s4s)(4s)(s)1)((s)(4s))([<s(4s)>]8))");
  EXPECT_TRUE(new_forms.covers(old_forms));
  EXPECT_FALSE(old_forms.covers(new_forms));
  for (const auto* none : {"", "(", "((s))", "(()()s)x", "(()()[)", "(()()^3)", "((s)()s)"})
    EXPECT_FALSE(state_forms{none}) << none;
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
  const auto over = pass_over(form_of<branch>()->root(), saved);
  EXPECT_TRUE(over.is_whole && !over.is_blank);
  EXPECT_EQ(over.bytes, saved.size());
}

}  // namespace
}  // namespace bulwark::test
