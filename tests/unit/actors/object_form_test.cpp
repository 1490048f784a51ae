// SPDX-License-Identifier: BSD-3-Clause
// Goal: a form covers another one exactly if it only appends fields. Method: a table of pairs.
#include "bulwark/actors/core/object_form.hpp"

#include <gtest/gtest.h>

namespace bulwark {
namespace {

TEST(object_form, covers_the_forms_that_lack_fields_at_the_end) {
  const struct {
    const char* newer;
    const char* older;
    bool is_covered;
  } cases[] = {{"(4[(s8)])", "(4[(s8)])", true},  {"(4[(s8)]1)", "(4[(s8)])", true},
               {"(4[(s8)])", "(4[(s)])", true},   {"(4[(s)])", "(4[(s8)])", false},
               {"(8[(s8)])", "(4[(s8)])", false}, {"(<4s>)", "(<4>)", false},
               {"([^0]4)", "([^0])", true},       {"([^0])", "([^0]4)", false}};
  for (const auto& [newer, older, is_covered] : cases)
    EXPECT_EQ(covers(object_form::parse(newer)->root(), object_form::parse(older)->root()), is_covered)
        << newer << " and " << older;
}

TEST(object_form, parts_with_equal_texts_differ_if_they_refer_to_different_objects) {
  const auto numbers = object_form::parse("([^0]4)"), texts = object_form::parse("([^0]s)");
  EXPECT_FALSE(covers(*numbers->root().parts[0], *texts->root().parts[0]));
}

}  // namespace
}  // namespace bulwark
