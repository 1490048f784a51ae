// SPDX-License-Identifier: BSD-3-Clause
// Goal: every error of every category is rendered as words, not as a number.
// Method: all codes of all categories are passed to every function that formats errors.
#include "bulwark/actors/error_names.hpp"

#include <gmock/gmock.h>
#include <caf/all.hpp>
#include <set>

#include "bulwark/actors/messages.hpp"
#include "bulwark/supervision/messages.hpp"
#include "bulwark/testkit/deterministic_system.hpp"

namespace shop {

enum class error : std::uint8_t { none, sold_out };
enum class strange_error : std::uint8_t {};
std::string to_string(error) { return "sold out, come back tomorrow"; }

}  // namespace shop

BULWARK_ERROR_CODES(shop::error, "shop")
BULWARK_ERROR_CODES(shop::strange_error, "stranger")
CAF_BEGIN_TYPE_ID_BLOCK(shop_errors, caf::first_custom_type_id + 1060)
CAF_ADD_TYPE_ID(shop_errors, (shop::error))
CAF_ADD_TYPE_ID(shop_errors, (shop::strange_error))
CAF_END_TYPE_ID_BLOCK(shop_errors)

namespace bulwark {
namespace {

using testing::AllOf;
using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

class error_names_test : public testing::Test {
 protected:
  testkit::deterministic_system world{[](caf::actor_system_config& config) {
    add_messages<caf::id_block::shop_errors>(config);
#if CAF_MAJOR_VERSION == 0
    config.add_error_category(
        category_of<shop::error>,
        [](std::uint8_t code, error_category, const caf::message&) { return to_string(shop::error{code}); });
#endif
    learn_errors_of(config);
  }};

  std::vector<std::string> texts_of(const caf::error& problem) {
    std::vector texts{to_string(problem), error_sentence(problem),
                      caf::deep_to_string(caf::make_message(problem))};
#if CAF_MAJOR_VERSION == 0
    texts.push_back(world.system().render(problem));
#endif
    return texts;
  }
};

TEST_F(error_names_test, no_error_is_a_number) {
  const auto check = [this](const caf::error& problem) {
    for (const auto& text : texts_of(problem))
      EXPECT_THAT(text, AllOf(ContainsRegex("[a-z]{3}"), Not(ContainsRegex("error\\([0-9]")),
                              Not(HasSubstr("unknown")), Not(ContainsRegex("error [0-9]"))));
  };
  for (int code = 1; code <= static_cast<int>(service_error::partly_done); ++code)
    check(static_cast<service_error>(code));
  for (int code = 1; code <= static_cast<int>(supervision_error::gave_up); ++code)
    check(static_cast<supervision_error>(code));
  check(shop::error::sold_out);
  check(caf::make_error(caf::pec::missing_field));
}

TEST_F(error_names_test, each_of_the_library_means_something_of_its_own) {
  std::set<std::string> meanings;
  for (int code = 1; code <= static_cast<int>(service_error::partly_done); ++code)
    meanings.insert(error_sentence(static_cast<service_error>(code)));
  for (int code = 1; code <= static_cast<int>(supervision_error::gave_up); ++code)
    meanings.insert(error_sentence(static_cast<supervision_error>(code)));
  for (const auto& meaning : meanings) EXPECT_THAT(meaning, ContainsRegex("^[a-z_]+: .{15}"));
  EXPECT_EQ(meanings.size(), static_cast<std::size_t>(service_error::partly_done) +
                                 static_cast<std::size_t>(supervision_error::gave_up));
}

TEST_F(error_names_test, what_an_error_is_about_goes_before_what_it_means_in_general) {
  EXPECT_EQ(error_sentence(caf::error{supervision_error::gave_up, std::string{"\"a\" is broken"}}),
            "gave_up: \"a\" is broken");
  EXPECT_EQ(error_text(service_error::overloaded), "overloaded");
  EXPECT_THAT(error_sentence(caf::sec::request_timeout),
              AllOf(HasSubstr("request_timeout"), HasSubstr("in time")));
  EXPECT_EQ(to_string(caf::error{}), "none");
  EXPECT_EQ(error_text(shop::strange_error{3}), "stranger error 3");
  EXPECT_EQ(describe_exit(shop::strange_error{7}),
            (exit_status{exit_kind::failure, "stranger error 7", "stranger", 7}));
}

#if CAF_MAJOR_VERSION == 0
TEST_F(error_names_test, caf_0_17_tells_what_its_own_errors_mean) {
  EXPECT_THAT(to_string(caf::make_error(caf::sec::request_timeout)),
              AllOf(HasSubstr("system_error(request_timeout)"), HasSubstr("in time")));
  EXPECT_THAT(to_string(caf::make_error(caf::exit_reason::kill)), HasSubstr("the actor was killed"));
}
#endif

}  // namespace
}  // namespace bulwark
