// SPDX-License-Identifier: BSD-3-Clause
#include "lua_patterns.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <locale>

#include "lua_sandbox.hpp"
#include "lua_work_meter.hpp"

namespace bulwark::kv::lua {

namespace {

constexpr auto nowhere = std::string_view::npos;

/// `letter` is the character that follows a '%'.
bool is_of_class(char letter, char character) {
  using kinds = std::ctype_base;
  constexpr std::string_view letters = "acdlpsuwxACDLPSUWX";
  constexpr std::array masks{kinds::alpha, kinds::cntrl, kinds::digit, kinds::lower, kinds::punct,
                             kinds::space, kinds::upper, kinds::alnum, kinds::xdigit};
  if (letter == 'z' || letter == 'Z') return (character == 0) == (letter == 'z');
  const auto index = letters.find(letter);
  if (index == nowhere) return letter == character;
  const auto classes = std::ctype<char>::classic_table()[static_cast<unsigned char>(character)];
  return ((classes & masks[index % masks.size()]) != 0) == (index < masks.size());
}

/// `item` is a pattern element that matches one character.
bool item_matches(std::string_view item, char character) {
  if (item[0] == '%') return is_of_class(item[1], character);
  if (item[0] != '[') return item[0] == '.' || item[0] == character;
  const bool is_negated = item[1] == '^';
  const auto code = [](char byte) { return static_cast<unsigned char>(byte); };
  for (auto rest = item.substr(is_negated ? 2 : 1, item.size() - (is_negated ? 3 : 2)); !rest.empty();) {
    std::size_t size = 1;
    if (rest[0] == '%' && rest.size() > 1) {
      size = 2;
    } else if (rest.size() > 2 && rest[1] == '-') {
      size = 3;
    }
    if (size == 2 ? is_of_class(rest[1], character)
                  : code(character) >= code(rest[0]) && code(character) <= code(rest[size - 1]))
      return !is_negated;
    rest.remove_prefix(size);
  }
  return is_negated;
}

/// Matches by backtracking, as the Lua 5.1 manual describes. All positions are offsets into the text.
class matcher {
 public:
  matcher(lua_State* state, std::string_view text, std::string_view pattern)
      : state_{state}, text_{text}, pattern_{pattern.substr(0, pattern.find('\0'))} {
    spend(state_, std::ssize(pattern) / 64);
  }

  bool take_anchor() {
    if (!pattern_.starts_with('^')) return false;
    pattern_.remove_prefix(1);
    return true;
  }

  /// Returns the end of the match that starts at `from`, or `nowhere`.
  std::size_t match_at(std::size_t from) {
    count_ = 0;
    return match_rest(from, pattern_, 0);
  }

  void push_capture(std::size_t index, std::size_t from, std::size_t to) const {
    if (index == 0 && count_ == 0) return push_text(state_, text_.substr(from, to - from));
    if (index >= count_) fail("invalid capture index");
    const auto& captured = captures_[index];
    if (captured.is_position) return lua_pushinteger(state_, static_cast<lua_Integer>(captured.from + 1));
    if (captured.to == nowhere) fail("unfinished capture");
    push_text(state_, text_.substr(captured.from, captured.to - captured.from));
  }

  /// With `or_whole`, the whole match is pushed if there are no captures.
  [[nodiscard]] int push_captures(std::size_t from, std::size_t to, bool or_whole) const {
    const auto count = std::max<std::size_t>(count_, or_whole ? 1 : 0);
    luaL_checkstack(state_, static_cast<int>(count), "too many captures");
    for (std::size_t index = 0; index < count; ++index) push_capture(index, from, to);
    return static_cast<int>(count);
  }

 private:
  struct capture {
    std::size_t from = 0, to = nowhere;
    bool is_position = false;
  };
  static constexpr int depth_max = 200;

  [[noreturn]] void fail(const char* message) const {
    luaL_error(state_, "%s", message);
    std::abort();  // luaL_error() does not return.
  }

  [[nodiscard]] std::string_view item_of(std::string_view rest) const {
    if (rest == "%") fail("malformed pattern (ends with '%')");
    if (rest[0] != '[') return rest.substr(0, rest[0] == '%' ? 2 : 1);
    std::size_t at = rest.starts_with("[^") ? 2 : 1;
    do at += at < rest.size() && rest[at] == '%' ? 2 : 1;
    while (at < rest.size() && rest[at] != ']');
    if (at >= rest.size()) fail("malformed pattern (missing ']')");
    spend(state_, static_cast<std::int64_t>(at / 8));
    return rest.substr(0, at + 1);
  }

  [[nodiscard]] bool matches_at(std::string_view item, std::size_t at) const {
    spend(state_, 1 + std::ssize(item) / 8);
    return at < text_.size() && item_matches(item, text_[at]);
  }

  std::size_t open_capture(std::size_t at, std::string_view rest, int depth) {
    if (count_ == captures_.size()) fail("too many captures");
    const bool is_position = rest.starts_with("()");
    captures_[count_++] = {at, is_position ? at : nowhere, is_position};
    const auto end = match_rest(at, rest.substr(is_position ? 2 : 1), depth + 1);
    count_ -= end == nowhere ? 1 : 0;
    return end;
  }

  std::size_t close_capture(std::size_t at, std::string_view rest, int depth) {
    auto index = count_;
    while (index > 0 && captures_[index - 1].to != nowhere) --index;
    if (index == 0) fail("invalid pattern capture");
    captures_[index - 1].to = at;
    const auto end = match_rest(at, rest.substr(1), depth + 1);
    if (end == nowhere) captures_[index - 1].to = nowhere;
    return end;
  }

  [[nodiscard]] std::size_t match_balanced(std::size_t at, std::string_view pair) const {
    if (pair.size() < 2) fail("unbalanced pattern");
    if (at >= text_.size() || text_[at] != pair[0]) return nowhere;
    for (std::size_t open = 1; ++at < text_.size(); spend(state_, 1)) {
      if (text_[at] == pair[1]) {
        if (--open == 0) return at + 1;
      } else if (text_[at] == pair[0]) {
        ++open;
      }
    }
    return nowhere;
  }

  [[nodiscard]] std::size_t match_back_reference(std::size_t at, char digit) const {
    const auto index = static_cast<std::size_t>(digit - '1');
    if (index >= count_ || captures_[index].to == nowhere) fail("invalid capture index");
    const auto captured_text =
        text_.substr(captures_[index].from, captures_[index].to - captures_[index].from);
    spend(state_, std::ssize(captured_text) / 64);
    return !captures_[index].is_position && text_.substr(at).starts_with(captured_text)
               ? at + captured_text.size()
               : nowhere;
  }

  /// Matches `%b`, `%f` or a back reference such as `%1`, and removes it from `rest`.
  std::size_t match_special(std::size_t at, std::string_view& rest) const {
    const char letter = rest[1];
    rest.remove_prefix(2);
    if (letter == 'b') {
      at = match_balanced(at, rest);
      rest.remove_prefix(2);
      return at;
    }
    if (letter != 'f') return match_back_reference(at, letter);
    if (!rest.starts_with('[')) fail("missing '[' after '%f' in pattern");
    const auto item = item_of(rest);
    rest.remove_prefix(item.size());
    const bool is_edge = !item_matches(item, at == 0 ? '\0' : text_[at - 1]) &&
                         item_matches(item, at < text_.size() ? text_[at] : '\0');
    return is_edge ? at : nowhere;
  }

  std::size_t repeat(std::size_t at, std::string_view item, char quantifier, std::string_view rest,
                     int depth) {
    if (quantifier == '-') {
      auto end = nowhere;
      while ((end = match_rest(at, rest, depth + 1)) == nowhere && matches_at(item, at)) ++at;
      return end;
    }
    std::size_t count = 0;
    while ((quantifier != '?' || count == 0) && matches_at(item, at + count)) ++count;
    for (++count; count > (quantifier == '+' ? 1 : 0); --count)
      if (const auto end = match_rest(at + count - 1, rest, depth + 1); end != nowhere) return end;
    return nowhere;
  }

  std::size_t match_rest(std::size_t at, std::string_view rest, int depth) {
    if (depth > depth_max) refuse_nesting(state_, "pattern too complex");
    for (spend(state_, 1); !rest.empty() && at != nowhere;) {
      if (rest[0] == '(') return open_capture(at, rest, depth);
      if (rest[0] == ')') return close_capture(at, rest, depth);
      if (rest == "$") return at == text_.size() ? at : nowhere;
      if (rest.size() > 1 && rest[0] == '%' && std::string_view{"bf0123456789"}.find(rest[1]) != nowhere) {
        spend(state_, 1);
        at = match_special(at, rest);
        continue;
      }
      const auto item = item_of(rest);
      rest.remove_prefix(item.size());
      if (!rest.empty() && std::string_view{"?*+-"}.find(rest[0]) != nowhere)
        return repeat(at, item, rest[0], rest.substr(1), depth);
      at = matches_at(item, at) ? at + 1 : nowhere;
    }
    return at;
  }

  lua_State* state_;
  std::string_view text_, pattern_;
  std::array<capture, LUA_MAXCAPTURES> captures_{};
  std::size_t count_ = 0;
};

int push_positions(lua_State* state, std::size_t from, std::size_t to) {
  lua_pushinteger(state, static_cast<lua_Integer>(from + 1));
  lua_pushinteger(state, static_cast<lua_Integer>(to));
  return 2;
}

template <bool ReturnsPositions>
int search(lua_State* state) {
  const auto text = text_at(state, 1), pattern = text_at(state, 2);
  const auto start = luaL_optinteger(state, 3, 1);
  auto from = static_cast<std::size_t>(
      std::clamp<lua_Integer>(start < 0 ? start + std::ssize(text) + 1 : start, 1, std::ssize(text) + 1) - 1);
  count_work(4 * pattern.size());
  if (ReturnsPositions && (lua_toboolean(state, 4) || pattern.find_first_of("^$*+?.([%-") == nowhere)) {
    for (; from + pattern.size() <= text.size(); ++from) {
      if (!pattern.empty() && text[from] != pattern[0] && from % 16 != 0) continue;
      spend(state, 1 + std::ssize(pattern) / 256);
      if (text.substr(from).starts_with(pattern)) return push_positions(state, from, from + pattern.size());
    }
    lua_pushnil(state);
    return 1;
  }
  matcher searcher{state, text, pattern};
  for (const auto last = searcher.take_anchor() ? from : text.size(); from <= last; ++from)
    if (const auto to = searcher.match_at(from); to != nowhere) {
      const int positions = ReturnsPositions ? push_positions(state, from, to) : 0;
      return positions + searcher.push_captures(from, to, !ReturnsPositions);
    }
  lua_pushnil(state);
  return 1;
}

int next_match(lua_State* state) {
  const auto text = text_at(state, lua_upvalueindex(1));
  matcher searcher{state, text, text_at(state, lua_upvalueindex(2))};
  for (auto from = static_cast<std::size_t>(lua_tointeger(state, lua_upvalueindex(3))); from <= text.size();
       ++from)
    if (const auto to = searcher.match_at(from); to != nowhere) {
      lua_pushinteger(state, static_cast<lua_Integer>(std::max(to, from + 1)));
      lua_replace(state, lua_upvalueindex(3));
      return searcher.push_captures(from, to, true);
    }
  return 0;
}

int each_match(lua_State* state) {
  static_cast<void>(text_at(state, 1));
  static_cast<void>(text_at(state, 2));
  lua_settop(state, 2);
  lua_pushinteger(state, 0);
  lua_pushcclosure(state, next_match, 3);
  return 1;
}

void add_template(lua_State* state, const matcher& searcher, std::string_view text, std::size_t from,
                  std::size_t to, luaL_Buffer& out) {
  const auto replacement = text_at(state, 3);
  spend(state, std::ssize(replacement) / 4);
  for (std::size_t at = 0; at < replacement.size(); ++at) {
    const bool is_escaped = replacement[at] == '%';
    if (is_escaped) ++at;
    const char character = at < replacement.size() ? replacement[at] : '\0';
    if (!is_escaped || character < '0' || character > '9') {
      luaL_addlstring(&out, &character, 1);
      continue;
    }
    if (character == '0') {
      push_text(state, text.substr(from, to - from));
    } else {
      searcher.push_capture(static_cast<std::size_t>(character - '1'), from, to);
    }
    luaL_addvalue(&out);
  }
}

void add_replacement(lua_State* state, const matcher& searcher, std::string_view text, std::size_t from,
                     std::size_t to, luaL_Buffer& out) {
  if (lua_isstring(state, 3)) return add_template(state, searcher, text, from, to, out);
  if (lua_isfunction(state, 3)) {
    lua_pushvalue(state, 3);
    lua_call(state, searcher.push_captures(from, to, true), 1);
  } else {
    searcher.push_capture(0, from, to);
    lua_gettable(state, 3);
  }
  if (!lua_toboolean(state, -1)) {
    lua_pop(state, 1);
    push_text(state, text.substr(from, to - from));
  } else if (!lua_isstring(state, -1)) {
    luaL_error(state, "invalid replacement value (a %s)", luaL_typename(state, -1));
  }
  spend_if_number(state, -1);
  luaL_addvalue(&out);
}

int substitute(lua_State* state) {
  const auto text = text_at(state, 1);
  matcher searcher{state, text, text_at(state, 2)};
  const auto limit = luaL_optinteger(state, 4, std::ssize(text) + 1);
  luaL_argcheck(state, lua_isstring(state, 3) || lua_isfunction(state, 3) || lua_istable(state, 3), 3,
                "string/function/table expected");
  const bool is_anchored = searcher.take_anchor();
  luaL_Buffer out;
  luaL_buffinit(state, &out);
  std::size_t at = 0;
  lua_Integer count = 0;
  for (bool has_more = true; has_more && count < limit;) {
    const auto to = searcher.match_at(at);
    if (to != nowhere) {
      ++count;
      add_replacement(state, searcher, text, at, to, out);
    }
    has_more = !is_anchored && (at < text.size());
    if (to != nowhere && to > at)
      at = to;
    else if (at < text.size())
      luaL_addlstring(&out, &text[at++], 1);
  }
  spend(state, std::ssize(text) / 16);
  luaL_addlstring(&out, text.data() + at, text.size() - at);
  luaL_pushresult(&out);
  lua_pushinteger(state, count);
  return 2;
}

}  // namespace

void add_pattern_functions(lua_State* state) {
  static constexpr std::array<luaL_Reg, 5> functions{
      {{"find", search<true>}, {"match", search<false>}, {"gmatch", each_match}, {"gsub", substitute}, {}}};
  luaL_register(state, nullptr, functions.data());
}

}  // namespace bulwark::kv::lua
