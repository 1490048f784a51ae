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

/// `letter`: what stands behind a '%'.
bool is_of_class(char letter, char one) {
  using kinds = std::ctype_base;
  constexpr std::string_view letters = "acdlpsuwxACDLPSUWX";
  constexpr std::array masks{kinds::alpha, kinds::cntrl, kinds::digit, kinds::lower, kinds::punct,
                             kinds::space, kinds::upper, kinds::alnum, kinds::xdigit};
  if (letter == 'z' || letter == 'Z') return (one == 0) == (letter == 'z');
  const auto which = letters.find(letter);
  if (which == nowhere) return letter == one;
  const auto its = std::ctype<char>::classic_table()[static_cast<unsigned char>(one)];
  return ((its & masks[which % masks.size()]) != 0) == (which < masks.size());
}

/// `item`: what stands for one character.
bool item_takes(std::string_view item, char one) {
  if (item[0] == '%') return is_of_class(item[1], one);
  if (item[0] != '[') return item[0] == '.' || item[0] == one;
  const bool is_negated = item[1] == '^';
  const auto code = [](char any) { return static_cast<unsigned char>(any); };
  for (auto rest = item.substr(is_negated ? 2 : 1, item.size() - (is_negated ? 3 : 2)); !rest.empty();) {
    const std::size_t size = rest[0] == '%' && rest.size() > 1   ? 2
                             : rest.size() > 2 && rest[1] == '-' ? 3
                                                                 : 1;
    if (size == 2 ? is_of_class(rest[1], one)
                  : code(one) >= code(rest[0]) && code(one) <= code(rest[size - 1]))
      return !is_negated;
    rest.remove_prefix(size);
  }
  return is_negated;
}

/// Backtracks, as the manual of Lua 5.1 describes it. Places are those in the text.
class matcher {
 public:
  matcher(lua_State* state, std::string_view text, std::string_view pattern)
      : state_{state}, text_{text}, pattern_{pattern.substr(0, pattern.find('\0'))} {
    spend(state_, std::ssize(pattern) / 64);
  }

  bool take_anchor() { return pattern_.starts_with('^') && (pattern_.remove_prefix(1), true); }

  /// Where a match that begins there ends.
  std::size_t match_at(std::size_t from) {
    count_ = 0;
    return go_on(from, pattern_, 0);
  }

  void push_capture(std::size_t which, std::size_t from, std::size_t to) const {
    if (which == 0 && count_ == 0) return push_text(state_, text_.substr(from, to - from));
    if (which >= count_) fail("invalid capture index");
    const auto& one = captures_[which];
    if (one.is_place) return lua_pushinteger(state_, static_cast<lua_Integer>(one.from + 1));
    if (one.to == nowhere) fail("unfinished capture");
    push_text(state_, text_.substr(one.from, one.to - one.from));
  }

  /// `or_whole`: the match itself if there are none.
  [[nodiscard]] int push_captures(std::size_t from, std::size_t to, bool or_whole) const {
    const auto count = std::max<std::size_t>(count_, or_whole ? 1 : 0);
    luaL_checkstack(state_, static_cast<int>(count), "too many captures");
    for (std::size_t which = 0; which < count; ++which) push_capture(which, from, to);
    return static_cast<int>(count);
  }

 private:
  struct capture {
    std::size_t from = 0, to = nowhere;
    bool is_place = false;
  };
  static constexpr int depth_max = 200;

  [[noreturn]] void fail(const char* why) const {
    luaL_error(state_, "%s", why);
    std::abort();  // it has jumped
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

  [[nodiscard]] bool takes(std::string_view item, std::size_t at) const {
    spend(state_, 1 + std::ssize(item) / 8);
    return at < text_.size() && item_takes(item, text_[at]);
  }

  std::size_t open_capture(std::size_t at, std::string_view rest, int depth) {
    if (count_ == captures_.size()) fail("too many captures");
    const bool is_place = rest.starts_with("()");
    captures_[count_++] = {at, is_place ? at : nowhere, is_place};
    const auto end = go_on(at, rest.substr(is_place ? 2 : 1), depth + 1);
    count_ -= end == nowhere ? 1 : 0;
    return end;
  }

  std::size_t close_capture(std::size_t at, std::string_view rest, int depth) {
    auto which = count_;
    while (which > 0 && captures_[which - 1].to != nowhere) --which;
    if (which == 0) fail("invalid pattern capture");
    captures_[which - 1].to = at;
    const auto end = go_on(at, rest.substr(1), depth + 1);
    if (end == nowhere) captures_[which - 1].to = nowhere;
    return end;
  }

  [[nodiscard]] std::size_t behind_balanced(std::size_t at, std::string_view pair) const {
    if (pair.size() < 2) fail("unbalanced pattern");
    if (at >= text_.size() || text_[at] != pair[0]) return nowhere;
    for (std::size_t open = 1; ++at < text_.size(); spend(state_, 1))
      if (text_[at] == pair[1] ? --open == 0 : (open += text_[at] == pair[0] ? 1 : 0) == 0) return at + 1;
    return nowhere;
  }

  [[nodiscard]] std::size_t behind_repeated(std::size_t at, char digit) const {
    const auto which = static_cast<std::size_t>(digit - '1');
    if (which >= count_ || captures_[which].to == nowhere) fail("invalid capture index");
    const auto same = text_.substr(captures_[which].from, captures_[which].to - captures_[which].from);
    spend(state_, std::ssize(same) / 64);
    return !captures_[which].is_place && text_.substr(at).starts_with(same) ? at + same.size() : nowhere;
  }

  /// `%b`, `%f` or `%1`, which is taken from `rest`.
  std::size_t behind_special(std::size_t at, std::string_view& rest) const {
    const char which = rest[1];
    rest.remove_prefix(2);
    if (which == 'b') {
      at = behind_balanced(at, rest);
      rest.remove_prefix(2);
      return at;
    }
    if (which != 'f') return behind_repeated(at, which);
    if (!rest.starts_with('[')) fail("missing '[' after '%f' in pattern");
    const auto item = item_of(rest);
    rest.remove_prefix(item.size());
    const bool is_edge = !item_takes(item, at == 0 ? '\0' : text_[at - 1]) &&
                         item_takes(item, at < text_.size() ? text_[at] : '\0');
    return is_edge ? at : nowhere;
  }

  std::size_t repeat(std::size_t at, std::string_view item, char how, std::string_view rest, int depth) {
    if (how == '-') {
      auto end = nowhere;
      while ((end = go_on(at, rest, depth + 1)) == nowhere && takes(item, at)) ++at;
      return end;
    }
    std::size_t count = 0;
    while ((how != '?' || count == 0) && takes(item, at + count)) ++count;
    for (++count; count > (how == '+' ? 1 : 0); --count)
      if (const auto end = go_on(at + count - 1, rest, depth + 1); end != nowhere) return end;
    return nowhere;
  }

  std::size_t go_on(std::size_t at, std::string_view rest, int depth) {
    if (depth > depth_max) fail("pattern too complex");
    for (spend(state_, 1); !rest.empty() && at != nowhere;) {
      if (rest[0] == '(') return open_capture(at, rest, depth);
      if (rest[0] == ')') return close_capture(at, rest, depth);
      if (rest == "$") return at == text_.size() ? at : nowhere;
      if (rest.size() > 1 && rest[0] == '%' && std::string_view{"bf0123456789"}.find(rest[1]) != nowhere) {
        spend(state_, 1);
        at = behind_special(at, rest);
        continue;
      }
      const auto item = item_of(rest);
      rest.remove_prefix(item.size());
      if (!rest.empty() && std::string_view{"?*+-"}.find(rest[0]) != nowhere)
        return repeat(at, item, rest[0], rest.substr(1), depth);
      at = takes(item, at) ? at + 1 : nowhere;
    }
    return at;
  }

  lua_State* state_;
  std::string_view text_, pattern_;
  std::array<capture, LUA_MAXCAPTURES> captures_{};
  std::size_t count_ = 0;
};

int push_places(lua_State* state, std::size_t from, std::size_t to) {
  lua_pushinteger(state, static_cast<lua_Integer>(from + 1));
  lua_pushinteger(state, static_cast<lua_Integer>(to));
  return 2;
}

template <bool TellsPlaces>
int search(lua_State* state) {
  const auto text = text_at(state, 1), pattern = text_at(state, 2);
  const auto given = luaL_optinteger(state, 3, 1);
  auto from = static_cast<std::size_t>(
      std::clamp<lua_Integer>(given < 0 ? given + std::ssize(text) + 1 : given, 1, std::ssize(text) + 1) - 1);
  count_work(4 * pattern.size());
  if (TellsPlaces && (lua_toboolean(state, 4) || pattern.find_first_of("^$*+?.([%-") == nowhere)) {
    for (; from + pattern.size() <= text.size(); ++from) {
      if (!pattern.empty() && text[from] != pattern[0] && from % 16 != 0) continue;
      spend(state, 1 + std::ssize(pattern) / 256);
      if (text.substr(from).starts_with(pattern)) return push_places(state, from, from + pattern.size());
    }
    return lua_pushnil(state), 1;
  }
  matcher by{state, text, pattern};
  for (const auto last = by.take_anchor() ? from : text.size(); from <= last; ++from)
    if (const auto to = by.match_at(from); to != nowhere) {
      const int places = TellsPlaces ? push_places(state, from, to) : 0;
      return places + by.push_captures(from, to, !TellsPlaces);
    }
  return lua_pushnil(state), 1;
}

int next_match(lua_State* state) {
  const auto text = text_at(state, lua_upvalueindex(1));
  matcher by{state, text, text_at(state, lua_upvalueindex(2))};
  for (auto from = static_cast<std::size_t>(lua_tointeger(state, lua_upvalueindex(3))); from <= text.size();
       ++from)
    if (const auto to = by.match_at(from); to != nowhere) {
      lua_pushinteger(state, static_cast<lua_Integer>(std::max(to, from + 1)));
      lua_replace(state, lua_upvalueindex(3));
      return by.push_captures(from, to, true);
    }
  return 0;
}

int each_match(lua_State* state) {
  static_cast<void>(text_at(state, 1)), static_cast<void>(text_at(state, 2));
  lua_settop(state, 2);
  lua_pushinteger(state, 0);
  lua_pushcclosure(state, next_match, 3);
  return 1;
}

void add_template(lua_State* state, const matcher& by, std::string_view text, std::size_t from,
                  std::size_t to, luaL_Buffer& out) {
  const auto with = text_at(state, 3);
  spend(state, std::ssize(with) / 4);
  for (std::size_t at = 0; at < with.size(); ++at) {
    const bool is_escaped = with[at] == '%';
    const char one = !is_escaped ? with[at] : ++at < with.size() ? with[at] : '\0';
    if (!is_escaped || one < '0' || one > '9') {
      luaL_addlstring(&out, &one, 1);
      continue;
    }
    one == '0' ? push_text(state, text.substr(from, to - from))
               : by.push_capture(static_cast<std::size_t>(one - '1'), from, to);
    luaL_addvalue(&out);
  }
}

void add_replacement(lua_State* state, const matcher& by, std::string_view text, std::size_t from,
                     std::size_t to, luaL_Buffer& out) {
  if (lua_isstring(state, 3)) return add_template(state, by, text, from, to, out);
  if (lua_isfunction(state, 3)) {
    lua_pushvalue(state, 3);
    lua_call(state, by.push_captures(from, to, true), 1);
  } else {
    by.push_capture(0, from, to);
    lua_gettable(state, 3);
  }
  if (!lua_toboolean(state, -1))
    lua_pop(state, 1), push_text(state, text.substr(from, to - from));
  else if (!lua_isstring(state, -1))
    luaL_error(state, "invalid replacement value (a %s)", luaL_typename(state, -1));
  spend_if_number(state, -1);
  luaL_addvalue(&out);
}

int substitute(lua_State* state) {
  const auto text = text_at(state, 1);
  matcher by{state, text, text_at(state, 2)};
  const auto most = luaL_optinteger(state, 4, std::ssize(text) + 1);
  luaL_argcheck(state, lua_isstring(state, 3) || lua_isfunction(state, 3) || lua_istable(state, 3), 3,
                "string/function/table expected");
  const bool is_anchored = by.take_anchor();
  luaL_Buffer out;
  luaL_buffinit(state, &out);
  std::size_t at = 0;
  lua_Integer count = 0;
  for (bool goes_on = true; goes_on && count < most;) {
    const auto to = by.match_at(at);
    if (to != nowhere) ++count, add_replacement(state, by, text, at, to, out);
    goes_on = !is_anchored && (at < text.size());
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
  static constexpr std::array<luaL_Reg, 5> all{
      {{"find", search<true>}, {"match", search<false>}, {"gmatch", each_match}, {"gsub", substitute}, {}}};
  luaL_register(state, nullptr, all.data());
}

}  // namespace bulwark::kv::lua
