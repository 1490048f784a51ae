// SPDX-License-Identifier: BSD-3-Clause
// Goal: several state machines share one log: each gets what is for it, all are saved together, and a program
// that does not know one of them neither loses nor invents its state. Method: machines that remember what
// they were told, saved and restored whole and in pieces of all sizes.
#include "bulwark/consensus/core/named_machines.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace bulwark::consensus {
namespace {

using ::testing::ElementsAre;

/// Keeps all that it is told in one text.
class diary final : public state_machine {
 public:
  bytes apply(const bytes& command) override { return text_ += command + ";"; }
  [[nodiscard]] bytes query(const bytes& question) const override { return question + "? " + text_; }
  [[nodiscard]] std::optional<bytes> save() const override { return "diary " + text_; }
  [[nodiscard]] bool restore(std::string_view saved) override {
    if (!saved.starts_with("diary ")) return false;
    text_ = saved.substr(6);
    return true;
  }
  [[nodiscard]] bool may_take_long(std::string_view payload) const override { return payload == "long"; }

 private:
  bytes text_;
};

named_machines make(const std::vector<std::string>& names, std::vector<std::string>* unknown = nullptr) {
  std::map<std::string, named_machines::factory> named;
  for (const auto& name : names) named.emplace(name, [] { return std::make_unique<diary>(); });
  return {std::make_unique<diary>(),
          std::move(named),
          {.unknown =
               [unknown](const std::string& name) {
                 if (unknown) unknown->push_back(name);
               },
           .too_large = {}}};
}

bytes saved_in_pieces(state_machine& from, std::size_t piece_bytes) {
  const auto cursor = from.begin_save();
  bytes all;
  while (cursor->next(piece_bytes, all)) continue;
  return all;
}

bool restore_in_pieces(state_machine& to, std::string_view saved, std::size_t piece_bytes) {
  const auto restorer = to.begin_restore();
  for (; !saved.empty(); saved.remove_prefix(std::min(piece_bytes, saved.size())))
    if (!restorer->take(saved.substr(0, piece_bytes))) return false;
  return restorer->finish();
}

TEST(named_machines, each_gets_what_is_addressed_to_it) {
  auto all = make({"a", "b"});
  EXPECT_EQ(all.apply("x"), "x;");
  EXPECT_EQ(all.apply(addressed_to("a", "y")), "y;");
  EXPECT_EQ(all.apply(addressed_to("b", "")), ";");
  EXPECT_EQ(all.query("what"), "what? x;");
  EXPECT_EQ(all.query(addressed_to("a", "what")), "what? y;");
  EXPECT_EQ(all.query(addressed_to("c", "what")), "");
}

TEST(named_machines, each_says_what_may_take_it_long) {
  const auto all = make({"a"});
  EXPECT_TRUE(all.may_take_long("long"));
  EXPECT_TRUE(all.may_take_long(addressed_to("a", "long")));
  EXPECT_FALSE(all.may_take_long(addressed_to("a", "short")));
  EXPECT_FALSE(all.may_take_long(addressed_to("b", "long")));
}

TEST(named_machines, without_names_the_state_is_that_of_the_one_without_a_name) {
  auto alone = make({});
  alone.apply("x");
  EXPECT_EQ(alone.save(), "diary x;");
  auto with_names = make({"a"});
  ASSERT_TRUE(with_names.restore("diary x;"));  // as it was saved before there were names
  EXPECT_EQ(with_names.query("q"), "q? x;");
  EXPECT_EQ(with_names.query(addressed_to("a", "q")), "q? ");
}

TEST(named_machines, are_saved_and_restored_together) {
  auto all = make({"a", "b"});
  all.apply("x");
  all.apply(addressed_to("a", "y"));
  all.apply(addressed_to("b", "z"));
  const auto saved = all.save().value();
  for (const std::size_t size : {1u, 2u, 7u, 1000u}) {
    EXPECT_EQ(saved_in_pieces(all, size), saved);
    auto other = make({"a", "b"});
    other.apply(addressed_to("a", "older"));
    ASSERT_TRUE(restore_in_pieces(other, saved, size));
    EXPECT_EQ(other.save(), saved);
    EXPECT_EQ(other.query(addressed_to("b", "q")), "q? z;");
  }
}

TEST(named_machines, what_was_cut_off_is_not_restored_and_changes_nothing) {
  auto all = make({"a"});
  all.apply("x");
  all.apply(addressed_to("a", "y"));
  const auto saved = all.save().value();
  const auto header_bytes = saved.size() - std::string_view{"diary x;"}.size();
  for (std::size_t size = 0; size < header_bytes; ++size) {
    const auto cut = std::string_view{saved}.substr(0, size);
    auto whole = make({"a"});
    whole.apply(addressed_to("a", "old"));
    EXPECT_FALSE(whole.restore(cut)) << size;
    EXPECT_EQ(whole.query(addressed_to("a", "q")), "q? old;") << size;
    auto in_pieces = make({"a"});
    EXPECT_FALSE(restore_in_pieces(in_pieces, cut, 3)) << size;
  }
}

TEST(named_machines, a_state_that_is_not_declared_is_kept_as_it_is) {
  auto newer = make({"a", "b"});
  newer.apply(addressed_to("b", "z"));
  const auto saved = newer.save().value();
  auto older = make({"a"});
  ASSERT_TRUE(older.restore(saved));
  EXPECT_EQ(older.save(), saved);
  auto newer_again = make({"a", "b"});
  ASSERT_TRUE(newer_again.restore(older.save().value()));
  EXPECT_EQ(newer_again.query(addressed_to("b", "q")), "q? z;");
}

TEST(named_machines, more_than_a_snapshot_can_tell_the_length_of_is_not_saved) {
  const auto one_diary = [] { return std::make_unique<diary>(); };
  // Two names, each with a state: "diary " and what it was told; and four lengths.
  constexpr std::uint64_t saved_bytes = 1 + 8 + 1 + 6 + 4 * 4;
  std::vector<std::uint64_t> told;
  named_machines all{one_diary(),
                     {{"a", one_diary}, {"b", one_diary}},
                     {.unknown = {}, .too_large = [&](auto size, auto) { told.push_back(size); }},
                     saved_bytes};
  all.apply("of any length, as it stands behind them");
  all.apply(addressed_to("a", "y"));
  const auto largest = all.save();
  ASSERT_TRUE(largest.has_value());
  EXPECT_TRUE(make({"a", "b"}).restore(*largest));
  all.apply(addressed_to("b", ""));
  EXPECT_EQ(all.save(), std::nullopt);
  EXPECT_EQ(all.begin_save(), nullptr);
  EXPECT_THAT(told, ElementsAre(saved_bytes + 1, saved_bytes + 1));
  EXPECT_EQ(all.apply(addressed_to("a", "z")), "y;z;") << "it serves on";
}

TEST(named_machines, who_skipped_a_command_saves_nothing_until_it_is_restored) {
  std::vector<std::string> unknown;
  auto older = make({"a"}, &unknown);
  const auto before = older.save().value();
  EXPECT_EQ(older.apply(addressed_to("b", "z")), "");
  EXPECT_EQ(older.apply(addressed_to("b", "z")), "");
  EXPECT_THAT(unknown, ElementsAre("b"));
  EXPECT_EQ(older.save(), std::nullopt);
  EXPECT_EQ(older.begin_save(), nullptr);
  EXPECT_EQ(older.apply(addressed_to("a", "y")), "y;");  // it still serves what it knows
  ASSERT_TRUE(older.restore(before));
  EXPECT_EQ(older.save(), before);
}

named_machines without_names(std::uint64_t backlog_bytes_max,
                             std::uint64_t version_1_bytes_max = wire_bytes_max) {
  return {std::make_unique<diary>(), {}, {}, version_1_bytes_max, backlog_bytes_max};
}

TEST(named_machines, an_unclaimed_state_keeps_its_commands_through_snapshots_until_a_program_declares_it) {
  for (const std::size_t piece_bytes : {1u, 5u, 1000u}) {
    auto declared = make({"saved"});
    declared.apply(addressed_to("saved", "a"));
    auto saved = declared.save().value();
    for (const auto* command : {"b", "", "c"}) {
      auto removed = without_names(100);
      ASSERT_TRUE(restore_in_pieces(removed, saved, piece_bytes));
      removed.apply(addressed_to("saved", command));
      removed.apply(addressed_to("only in the log", command));
      saved = saved_in_pieces(removed, piece_bytes);
    }
    auto back = make({"saved", "only in the log"});
    ASSERT_TRUE(restore_in_pieces(back, saved, piece_bytes));
    EXPECT_EQ(back.query(addressed_to("saved", "q")), "q? a;b;;c;");
    EXPECT_EQ(back.query(addressed_to("only in the log", "q")), "q? b;;c;");
  }
}

TEST(named_machines, an_adopted_state_applies_its_commands_but_stays_unclaimed) {
  using status = named_machines::claim_status;
  std::vector<status> reports;
  std::vector<bytes> dropped;
  const auto adopting = [&] {
    const state_hooks hooks{
        .adopt =
            [](const std::string& name) { return name == "table" ? std::make_unique<diary>() : nullptr; },
        .on_dropped = [&](state_machine& machine) { dropped.push_back(machine.query("")); }};
    return named_machines{std::make_unique<diary>(),
                          {},
                          {},
                          wire_bytes_max,
                          0,
                          [&](const std::string&, status next) { reports.push_back(next); },
                          hooks};
  };
  auto first = adopting(), second = adopting();
  EXPECT_EQ(first.apply(addressed_to("table", "a")), "a;");
  ASSERT_TRUE(restore_in_pieces(second, saved_in_pieces(first, 3), 3));
  EXPECT_EQ(second.apply(addressed_to("table", "b")), "a;b;");
  bytes compared;
  for (const auto cursor = second.begin_comparison(); cursor->next(100, compared);) continue;
  EXPECT_EQ(compared, "diary ");
  second.apply(drop_state_command("table"));
  EXPECT_THAT(dropped, ElementsAre("? a;b;"));
  EXPECT_THAT(reports, ElementsAre(status::unclaimed, status::unclaimed, status::gone));
  EXPECT_EQ(second.save(), "diary ");
}

TEST(named_machines, a_state_is_dropped_whether_or_not_it_is_declared) {
  auto removed = without_names(10);
  auto declared = make({"a"});
  for (auto* machine : {&removed, &declared}) machine->apply(addressed_to("a", "more than ten bytes"));
  EXPECT_EQ(removed.begin_save(), nullptr);
  for (auto* machine : {&removed, &declared}) machine->apply(drop_state_command("a"));
  EXPECT_EQ(removed.save(), "diary ");
  EXPECT_EQ(declared.save(), make({"a"}).save());
}

TEST(named_machines, states_that_exceed_32_bit_sizes_are_saved_in_version_2) {
  const bytes command(3u << 20, 'x');
  auto large = without_names(4u << 20, 1000);
  large.apply(addressed_to("a", command));
  const auto saved = saved_in_pieces(large, 100'000);
  EXPECT_EQ(saved[1], 2);
  auto restored = make({"a"});
  ASSERT_TRUE(restore_in_pieces(restored, saved, 70'000));
  EXPECT_TRUE(restored.query(addressed_to("a", "q")) == "q? " + command + ';');
}

}  // namespace
}  // namespace bulwark::consensus
