// SPDX-License-Identifier: BSD-3-Clause
// Goal: strings from users and clients are never interpreted by a terminal or a shell.
// Method: tables list inputs and outputs, and a real shell reads the quoted strings.
#include "bulwark/cluster/plain_text.hpp"

#include <gtest/gtest.h>

#include <array>
#include <cstdio>
#include <memory>
#include <string>

#include "bulwark/cluster/table.hpp"

namespace bulwark::cluster {
namespace {

using namespace std::string_literals;

TEST(plain_text, nothing_ends_a_line_or_acts_on_the_terminal) {
  const struct {
    std::string text;
    std::string shown;
  } rows[] = {
      {"", ""},
      {"disk is full", "disk is full"},
      {"größer, 日本, 😀, ← n1", "größer, 日本, 😀, ← n1"},
      {"one\ntwo\r\n", "one\\ntwo\\r\\n"},
      {"a\tb", "a\\tb"},
      {"\x1b[2J\x07", "\\x1b[2J\\x07"},
      {"\0"s, "\\x00"},
      {"\x7f", "\\x7f"},
      {"\u009b31m", "\\x9b31m"},            // an 8-bit control character in UTF-8
      {"\u202eexe", "\\u202eexe"},          // right-to-left override
      {"\u2028", "\\u2028"},                // line separator
      {"\x9b", "\\x9b"},                    // invalid UTF-8
      {"\xc3", "\\xc3"},                    // a truncated sequence
      {"\xc0\x8a", "\\xc0\\x8a"},           // an overlong encoding of a line feed
      {"\xed\xa0\x80", "\\xed\\xa0\\x80"},  // a lone surrogate
      {"\xf5\x80\x80\x80", "\\xf5\\x80\\x80\\x80"},
  };
  for (const auto& row : rows) EXPECT_EQ(one_line(row.text), row.shown);
  EXPECT_EQ(harmless("a\tb\nc\x1b"), "a\tb\nc\\x1b");
}

TEST(plain_text, a_row_of_a_table_is_one_line) {
  table out{{{"WHY"}}};
  out.add({{"first\nsecond\x1b[0m"}});
  EXPECT_EQ(out.render(false), "WHY\nfirst\\nsecond\\x1b[0m\n");
}

std::string as_read_by_a_shell(const std::string& word) {
  const std::unique_ptr<FILE, int (*)(FILE*)> shell{::popen(("printf %s " + word).c_str(), "r"), ::pclose};
  std::array<char, 256> text{};
  return {text.data(), std::fread(text.data(), 1, text.size(), shell.get())};
}

TEST(plain_text, a_shell_reads_one_word) {
  EXPECT_EQ(shell_word("/tmp/a-b_c.d"), "/tmp/a-b_c.d") << "easy to read where that is safe";
  for (const std::string text :
       {"/tmp/my cluster", "it's", "$HOME", "a;b", "`id`", "~", "a\nb", "*", "\"", "\\", "#"})
    EXPECT_EQ(as_read_by_a_shell(shell_word(text)), text) << shell_word(text);
  EXPECT_EQ(shell_word(""), "''");
}

}  // namespace
}  // namespace bulwark::cluster
