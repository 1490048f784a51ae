// SPDX-License-Identifier: BSD-3-Clause
// Goal: the rules for renamed fields, units and changed containers hold. tests/cluster/parts/schemas.py
// covers all paths with generated types. Method: values are packed with one type, and read or changed with
// another.
#include <gmock/gmock.h>

#include "bulwark/actors/packed.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::test::schemas {

using testing::HasSubstr;

struct line {
  int cents = 0;
};
BULWARK_OBJECT(line, BULWARK_FIELD(cents))
struct taxed_line {
  int cents = 0;
  int tax = 19;
  friend bool operator==(const taxed_line&, const taxed_line&) = default;
};
BULWARK_FIELDS(taxed_line)
struct replaced {
  int price = 0;
};
BULWARK_FIELDS(replaced)
struct renamed {
  static constexpr std::string_view original_field_names = "other=older, price=cents";
  int price = 0;
};
BULWARK_FIELDS(renamed)

template <class Own, class Other>
std::string conflict() {
  return find_incompatibility(form_of<Other>()->root(), form_of<Own>()->root());
}

template <class Newer, class Older>
Newer changed_by_older(const Newer& original, const Older& changed) {
  auto stored = pack(original);
  stored.bytes = restore_new_fields(form_of<Newer>()->root(), stored.bytes, form_of<Older>()->root(),
                                    pack(changed).bytes);
  return unpack<Newer>(stored);
}

TEST(schema_changes, a_field_with_another_name_is_only_read_if_the_rename_is_declared) {
  EXPECT_THAT((conflict<replaced, line>()),
              HasSubstr("replaced.price is at the position that line.cents has"));
  EXPECT_THROW(static_cast<void>(unpack<replaced>(pack(line{5}))), schema_error);
  EXPECT_EQ(unpack<renamed>(pack(line{5})).price, 5);
  EXPECT_EQ(unpack<line>(pack(renamed{5})).cents, 5);
}

TEST(schema_changes, equal_layouts_with_other_meanings_conflict) {
  EXPECT_THAT((conflict<std::chrono::seconds, std::chrono::milliseconds>()), HasSubstr("1/1000 s"));
  EXPECT_THAT((conflict<std::set<int>, std::vector<int>>()), HasSubstr("is set"));
  const auto &number = form_of<int>(), &first = form_of<line>(), &second = form_of<renamed>();
  const consensus::state_forms before{{first, number, second, number}, {}, number},
      reordered{{second, number, first, number}, {}, number};
  EXPECT_THAT(reordered.conflict_with(before), HasSubstr("renamed is at the position that line has"));
}

TEST(schema_changes, an_unknown_field_is_only_dropped_silently_if_it_has_its_default) {
  EXPECT_EQ(unpack<line>(pack(taxed_line{5})).cents, 5);
  EXPECT_THROW(static_cast<void>(unpack<line>(pack(taxed_line{5, 0}))), schema_error);
}

TEST(schema_changes, unknown_fields_follow_the_keys_of_a_map_and_the_unchanged_elements_of_a_list) {
  using taxed_map = std::map<int, taxed_line>;
  EXPECT_EQ(
      changed_by_older(taxed_map{{2, {20, 7}}, {3, {30, 8}}}, std::map<int, line>{{1, {10}}, {2, {21}}}),
      (taxed_map{{1, {10, 19}}, {2, {21, 7}}}));
  using taxed_list = std::vector<taxed_line>;
  const taxed_list original{{10, 7}, {10}};
  EXPECT_EQ(changed_by_older(original, std::vector<line>{{10}, {21}, {30}}),
            (taxed_list{{10, 7}, {21}, {30}}));
  EXPECT_EQ(changed_by_older(original, std::vector<line>{}), taxed_list{});
  EXPECT_THROW(changed_by_older(original, std::vector<line>{{10}}), schema_error)
      << "either may have been removed";
}

template <int Start>
struct till {
  using commands = consensus::message_list<line>;
  using queries = consensus::message_list<>;
  int apply(const line& sale) { return cents += sale.cents; }
  int cents = Start;
};
BULWARK_FIELDS(till<0>)
BULWARK_FIELDS(till<100>)

TEST(schema_changes, a_replicated_state_is_replayed_from_its_recorded_default_or_not_at_all) {
  using namespace consensus;
  const auto& forms = consensus::detail::forms_of<till<0>>();
  const auto agreement = make_command(forms_agreement{1, 0, forms.text()}, 1);
  const auto schema = make_command(schema_agreement{forms.schema()}, 1);
  const auto sale = make_command(0, 1, 0, nullptr, form_of<line>()->text(), pack(line{5}).bytes);
  replicated_machine<till<100>> in_time, too_late;
  for (const auto& entry : {agreement, schema, sale}) in_time.apply(entry);
  EXPECT_TRUE(in_time.understands());
  EXPECT_EQ(in_time.state().cents, 5);
  for (const auto& entry : {agreement, sale, schema}) too_late.apply(entry);
  EXPECT_FALSE(too_late.understands());
  ASSERT_TRUE(too_late.restore(in_time.save().value()));
  EXPECT_EQ(too_late.state().cents, 5);
}

struct untaxed_line {
  int cents = 0;
  int tax = 0;
};
BULWARK_FIELDS(untaxed_line)
template <class Line>
struct book {
  using commands = consensus::message_list<>;
  using queries = consensus::message_list<>;
  std::vector<Line> lines{};
};
BULWARK_FIELDS(book<line>)
BULWARK_FIELDS(book<taxed_line>)
BULWARK_FIELDS(book<untaxed_line>)

TEST(schema_changes, a_nested_field_is_not_appended_again_with_another_default) {
  using namespace consensus;
  const auto &first = consensus::detail::forms_of<book<line>>(),
             &second = consensus::detail::forms_of<book<taxed_line>>();
  replicated_machine<book<line>> original;
  original.apply(make_command(forms_agreement{1, 0, first.text()}, 1));
  const auto replays = [&](state_machine&& machine) {
    EXPECT_TRUE(machine.restore(original.save().value()));
    machine.apply(make_command(forms_agreement{2, 0, second.text()}, 1));
    machine.apply(make_command(schema_agreement{second.schema()}, 1));
    return machine.understands();
  };
  EXPECT_TRUE(replays(replicated_machine<book<taxed_line>>{}));
  EXPECT_FALSE(replays(replicated_machine<book<untaxed_line>>{}));
}

#if CAF_MAJOR_VERSION >= 1
struct hand_written {
  int cents = 0;
};
template <class Inspector>
bool inspect(Inspector& f, hand_written& x) {
  const auto accept = [](auto...) { return true; };
  return f.object(x).on_save(accept).on_load(accept).fields(
      f.field("cents", x.cents).fallback(1).invariant(accept));
}

TEST(schema_changes, an_inspect_may_have_fallbacks_and_callbacks) {
  EXPECT_EQ(unpack<line>(pack(hand_written{5})).cents, 5);
}

struct step_by_step {
  std::vector<int> numbers;
  std::array<std::byte, 4> raw{};
};
template <class Inspector>
bool inspect(Inspector& f, step_by_step& x) {
  auto size = x.numbers.size();
  if (!f.begin_object(caf::invalid_type_id, "step_by_step") || !f.begin_field("numbers") ||
      !f.begin_sequence(size))
    return false;
  x.numbers.resize(size);
  for (auto& number : x.numbers)
    if (!f.value(number)) return false;
  return f.end_sequence() && f.value(caf::make_span(x.raw)) && f.end_field() && f.end_object();
}

TEST(schema_changes, an_inspect_that_drives_the_inspector_is_left_to_caf) {
  const auto before = message_schemas_fingerprint();
  bulwark::detail::add_message_codec("steps",
                                     {&form_of<std::vector<step_by_step>>, nullptr, nullptr, nullptr});
  EXPECT_EQ(message_schemas_fingerprint(), before);
  step_by_step value;
  EXPECT_FALSE(bulwark::detail::form_reader("", nullptr).follow(value, nullptr));
}
#endif

TEST(schema_changes, a_truncated_schema_is_rejected) {
  const auto& schema = form_of<std::map<int, taxed_line>>()->schema();
  for (std::size_t size = 0; size < schema.size(); ++size)
    EXPECT_EQ(object_form::parse(schema.substr(0, size)), nullptr);
}

}  // namespace bulwark::test::schemas
