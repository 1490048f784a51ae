// SPDX-License-Identifier: BSD-3-Clause
// Goal: an application's types are stored as the same bytes with every CAF version, namely those that CAF
// 0.17 wrote for earlier releases.
// Method: the output is compared with recorded bytes and, on CAF 0.17, with CAF's own output for random
// values.
#include "bulwark/actors/object_bytes.hpp"

#include <gtest/gtest.h>

#include <array>
#include <caf/all.hpp>
#include <cmath>
#include <limits>
#include <map>
#include <set>

#include "bulwark/actors/core/random.hpp"

namespace bulwark::kept {
namespace {

using namespace std::chrono_literals;

enum class colour : std::uint16_t { red, green = 0x102 };
struct nothing {
  bool operator==(const nothing&) const = default;
};

struct inner {
  std::string text;
  std::vector<bool> flags;
  bool operator==(const inner&) const = default;
};
BULWARK_OBJECT(inner, BULWARK_FIELD(text), BULWARK_FIELD(flags))

struct everything {
  bool yes = false;
  std::int8_t tiny = 0;
  std::uint32_t count = 0;
  std::int64_t big = 0;
  float share = 0;
  double price = 0;
  colour paint = colour::red;
  std::chrono::milliseconds span{};
  std::chrono::duration<float> rough{};
  std::chrono::steady_clock::time_point when{};
  std::vector<unsigned char> bytes;
  std::u16string wide;
  std::array<std::int16_t, 2> both{};
  std::pair<char, nothing> pair{};
  std::map<std::string, inner> all;
  std::set<int> some;
  bool operator==(const everything&) const = default;
};
BULWARK_OBJECT(everything, BULWARK_FIELD(yes), BULWARK_FIELD(tiny), BULWARK_FIELD(count), BULWARK_FIELD(big),
               BULWARK_FIELD(share), BULWARK_FIELD(price), BULWARK_FIELD(paint), BULWARK_FIELD(span),
               BULWARK_FIELD(rough), BULWARK_FIELD(when), BULWARK_FIELD(bytes), BULWARK_FIELD(wide),
               BULWARK_FIELD(both), BULWARK_FIELD(pair), BULWARK_FIELD(all), BULWARK_FIELD(some))

/// Has a handwritten `inspect` for each CAF version, which computes `length` after loading the other members.
struct by_hand {
  std::uint8_t first = 0;
  std::string second;
  std::size_t length = 0;
};
#if CAF_MAJOR_VERSION == 0
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, by_hand& x) {
  return f(caf::meta::type_name("by_hand"), x.first, x.second, caf::meta::load_callback([&] {
             x.length = x.second.size();
             return caf::error{};
           }));
}
#else
template <class Inspector>
bool inspect(Inspector& f, by_hand& x) {
  const auto count = [&] {
    x.length = x.second.size();
    return true;
  };
  const auto get = [&] { return x.first; };
  const auto set = [&](std::uint8_t read) { x.first = read; };
  return f.object(x).on_load(count).fields(f.field("first", get, set), f.field("second", x.second));
}
#endif

template <class T>
std::string bytes_of(const T& value) {
  std::string bytes;
  EXPECT_TRUE(write_as(bytes, value, nullptr));
  return bytes;
}

std::string hex_of(std::string_view bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const unsigned char byte : bytes) text += {digits[byte / 16], digits[byte % 16]};
  return text;
}

everything random_value(random_stream& random) {
  const auto real = [&] {
    return std::ldexp(random.next01() - 0.5, static_cast<int>(random.below(80)) - 40);
  };
  const auto text = [&] { return std::string(random.below(300), static_cast<char>(random())); };
  everything original;
  original.yes = random.below(2) == 1;
  original.tiny = static_cast<std::int8_t>(random());
  original.count = static_cast<std::uint32_t>(random());
  original.big = static_cast<std::int64_t>(random());
  original.share = static_cast<float>(real());
  original.price = real();
  original.paint = static_cast<colour>(random.below(0x200));
  original.span = std::chrono::milliseconds{original.big};
  original.rough = std::chrono::duration<float>{original.share};
  original.when += std::chrono::nanoseconds{original.count};
  original.bytes.assign(random.below(20'000), static_cast<unsigned char>(random()));
  original.wide.assign(random.below(5), static_cast<char16_t>(random()));
  for (auto left = random.below(4); left > 0; --left) {
    auto& part = original.all[text()] = {text(), {}};
    for (auto flags = random.below(20); flags > 0; --flags) part.flags.push_back(random.below(2) == 1);
    original.some.insert(static_cast<int>(random()));
  }
  return original;
}

TEST(object_bytes, are_those_that_were_written_down) {
  const everything original{true,
                            -2,
                            0x01020304,
                            -3,
                            1.5F,
                            -0.25,
                            colour::green,
                            5ms,
                            std::chrono::duration<float>{2},
                            std::chrono::steady_clock::time_point{6ns},
                            {7, 8},
                            u"é",
                            {9, -1},
                            {'c', {}},
                            {{"k", {"ab", {true, false, true, false, false, false, false, false, true}}}},
                            {10}};
  EXPECT_EQ(form_of<everything>()->text(), "(1148482888sd{2:2}<1x>[<s(sb)>][4])");
  EXPECT_EQ(hex_of(bytes_of(original)),
            "01fe01020304fffffffffffffffd3fc00000bfd0000000000000"  // numbers
            "0102000000000000000540000000000000000000000000000006"  // an enum, and times
            "0207080100e90009ffff63"                                // bytes, a wide text, an array, a pair
            "01016b02616209020501010000000a");                      // a map of objects, a set
  EXPECT_EQ(hex_of(bytes_of(std::string(300, 'a')).substr(0, 3)), "ac0261");
}

TEST(object_bytes, are_read_again_and_none_that_is_cut_within_a_field) {
  random_stream random{1};
  for (int round = 0; round < 300; ++round) {
    const auto original = random_value(random);
    const auto bytes = bytes_of(original);
    everything read;
    ASSERT_EQ(read_as(bytes, read, nullptr), reading::whole) << round;
    ASSERT_TRUE(read == original) << round;
    ASSERT_EQ(read_as(bytes + "x", read, nullptr), reading::failed) << round;
    const auto twice = bytes_of(std::pair{original, 1});
    std::pair<everything, int> cut;
    ASSERT_EQ(read_as(std::string_view{twice}.substr(0, random.below(twice.size())), cut, nullptr),
              reading::failed)
        << round;
  }
}

TEST(object_bytes, follow_an_inspect_that_is_written_by_hand) {
  const auto bytes = bytes_of(by_hand{7, "ab", 0});
  EXPECT_EQ(hex_of(bytes), "07026162");
  by_hand read;
  ASSERT_EQ(read_as(bytes, read, nullptr), reading::whole);
  EXPECT_EQ(std::tuple(read.first, read.second, read.length), std::tuple(7, "ab", 2U));
}

TEST(object_bytes, keep_numbers_without_end_and_the_smallest) {
  using limits = std::numeric_limits<double>;
  for (const double number : {limits::infinity(), -limits::infinity(), limits::denorm_min(), limits::max()}) {
    double read = 0;
    ASSERT_EQ(read_as(bytes_of(number), read, nullptr), reading::whole);
    EXPECT_EQ(read, number);
  }
  EXPECT_EQ(bytes_of(-0.0), bytes_of(0.0)) << "equal states have equal bytes";
}

TEST(object_bytes, that_promise_more_than_they_have_take_no_memory) {
  const std::string huge_length = "\xff\xff\xff\xff\x0f";
  std::string text;
  std::u32string wide;
  std::vector<bool> flags;
  EXPECT_EQ(read_as(huge_length, text, nullptr), reading::failed);
  EXPECT_EQ(read_as(huge_length, wide, nullptr), reading::failed);
  EXPECT_EQ(read_as(huge_length + "\x01\x01", flags, nullptr), reading::failed);
  EXPECT_LT(text.capacity() + wide.capacity() + flags.capacity(), 1000U);
}

#if CAF_MAJOR_VERSION == 0
TEST(object_bytes, are_those_of_caf_0_17) {
  random_stream random{2};
  for (int round = 0; round < 2000; ++round) {
    auto original = random_value(random);
    std::string caf_bytes;
    ASSERT_TRUE(bulwark::detail::append_by_caf(nullptr, caf_bytes, original));
    ASSERT_TRUE(bytes_of(original) == caf_bytes) << round;
  }
}
#endif

}  // namespace
}  // namespace bulwark::kept
