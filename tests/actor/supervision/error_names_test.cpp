// SPDX-License-Identifier: BSD-3-Clause
// Goal: each error of each category says in words what happened, wherever it is turned into text.
// Method: all codes of all categories by all ways that there are.
#include "bulwark/actors/error_names.hpp"

#include <gmock/gmock.h>
#include <caf/all.hpp>
#include <set>

#include "bulwark/actors/messages.hpp"
#include "bulwark/supervision/messages.hpp"
#include "bulwark/testkit/deterministic_system.hpp"

namespace bulwark {
namespace {

using testing::AllOf;
using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

enum class shop_error : std::uint8_t { none, sold_out };

class error_names_test : public testing::Test {
 protected:
  testkit::deterministic_system world{[](caf::actor_system_config& config) {
    config.add_error_category(caf::atom("shop"), [](std::uint8_t, caf::atom_value, const caf::message&) {
      return std::string{"sold out, come back tomorrow"};
    });
    learn_errors_of(config);
  }};
};

TEST_F(error_names_test, no_error_is_a_number) {
  const auto check = [this](const caf::error& problem) {
    for (const auto& text : {to_string(problem), world.system().render(problem), error_sentence(problem),
                             caf::deep_to_string(caf::make_message(problem))})
      EXPECT_THAT(text, AllOf(ContainsRegex("[a-z]{3}"), Not(ContainsRegex("error\\([0-9]")),
                              Not(HasSubstr("unknown")), Not(ContainsRegex("error [0-9]"))));
  };
  for (int code = 1; code <= static_cast<int>(service_error::hung); ++code)
    check(static_cast<service_error>(code));
  for (int code = 1; code <= static_cast<int>(supervision_error::gave_up); ++code)
    check(static_cast<supervision_error>(code));
  check({1, caf::atom("shop")});
  check({static_cast<std::uint8_t>(caf::pec::missing_field), caf::atom("parser")});
}

TEST_F(error_names_test, each_of_the_library_means_something_of_its_own) {
  std::set<std::string> meanings;
  for (int code = 1; code <= static_cast<int>(service_error::hung); ++code)
    meanings.insert(error_sentence(static_cast<service_error>(code)));
  for (int code = 1; code <= static_cast<int>(supervision_error::gave_up); ++code)
    meanings.insert(error_sentence(static_cast<supervision_error>(code)));
  for (const auto& one : meanings) EXPECT_THAT(one, ContainsRegex("^[a-z_]+: .{15}"));
  EXPECT_EQ(meanings.size(), static_cast<std::size_t>(service_error::hung) +
                                 static_cast<std::size_t>(supervision_error::gave_up));
}

TEST_F(error_names_test, what_an_error_is_about_goes_before_what_it_means_in_general) {
  EXPECT_EQ(error_sentence(caf::error{supervision_error::gave_up, std::string{"\"a\" is broken"}}),
            "gave_up: \"a\" is broken");
  EXPECT_EQ(error_text(service_error::overloaded), "overloaded");
  EXPECT_THAT(to_string(caf::make_error(caf::sec::request_timeout)),
              AllOf(HasSubstr("system_error(request_timeout)"), HasSubstr("in time")));
  EXPECT_THAT(to_string(caf::make_error(caf::exit_reason::kill)), HasSubstr("by force"));
  EXPECT_EQ(to_string(caf::error{}), "none");
  EXPECT_EQ(error_text({3, caf::atom("stranger")}), "stranger error 3");
}

}  // namespace
}  // namespace bulwark
