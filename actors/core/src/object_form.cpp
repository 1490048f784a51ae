// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/object_form.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <utility>

#include "bulwark/actors/core/plain_bytes.hpp"
#include "bulwark/actors/core/stable_hash.hpp"

namespace bulwark {

namespace {

constexpr std::size_t text_bytes_max = 1u << 20;
constexpr std::size_t depth_max = 200;  ///< of a form, and of a value that contains itself

bool take_label_text(std::string_view& in, std::string_view& text) {
  std::size_t length = 0;
  if (!plain_bytes::take_length(in, length) || length > in.size()) return false;
  text = in.substr(0, length);
  in.remove_prefix(length);
  return true;
}

bool is_leaf(char kind) { return std::string_view{"1248sdqbx"}.find(kind) != std::string_view::npos; }

}  // namespace

// -- from text ---------------------------------------------------------------------------------------------

class object_form::reader {
 public:
  explicit reader(object_form& form) : form_{form}, left_{form.text_} {}

  bool read() {
    form_.root_ = one();
    return form_.root_ && left_.empty();
  }

 private:
  bool take(char mark) {
    if (!left_.starts_with(mark)) return false;
    left_.remove_prefix(1);
    return true;
  }

  bool take_number(std::uint64_t& number) {
    const auto [end, error] = std::from_chars(left_.data(), left_.data() + left_.size(), number);
    if (error != std::errc{}) return false;
    left_.remove_prefix(static_cast<std::size_t>(end - left_.data()));
    return true;
  }

  const form_part* one() {
    if (left_.empty() || depth_ == depth_max) return nullptr;
    const auto* begins = left_.data();
    const char mark = left_.front();
    left_.remove_prefix(1);
    if (mark == '^') {
      std::uint64_t up = 0;
      return take_number(up) && up < around_.size() ? around_[around_.size() - 1 - up] : nullptr;
    }
    auto& part = form_.parts_.emplace_back();
    part.kind = mark;
    ++depth_;
    const bool good = is_leaf(mark) || fill(part);
    --depth_;
    if (!good) return nullptr;
    part.text = {begins, static_cast<std::size_t>(left_.data() - begins)};
    return &part;
  }

  bool fill(form_part& part) {
    switch (part.kind) {
      case '[': return add_one(part) && take(']');
      case '{': return take_number(part.count) && take(':') && add_one(part) && take('}');
      case '<': return add_until(part, '>');
      case '(': {
        around_.push_back(&part);
        const bool good = add_until(part, ')');
        around_.pop_back();
        return good;
      }
      default: return false;
    }
  }

  bool add_one(form_part& part) {
    part.parts.push_back(one());
    return part.parts.back() != nullptr;
  }

  bool add_until(form_part& part, char end) {
    while (!take(end))
      if (!add_one(part)) return false;
    return true;
  }

  object_form& form_;
  std::string_view left_;
  std::vector<const form_part*> around_;  ///< the objects, the innermost last
  std::size_t depth_ = 0;
};

std::shared_ptr<const object_form> object_form::parse(std::string_view text) {
  const auto whole = text;
  const bool is_schema = whole.starts_with(schema_mark);
  std::string_view labels;
  if (is_schema) {
    labels = whole.substr(1);
    if (!take_label_text(labels, text)) return nullptr;
  }
  if (text.size() > text_bytes_max) return nullptr;
  std::shared_ptr<object_form> form{new object_form{text}};
  if (!reader{*form}.read() || (is_schema && !form->read_labels(whole, labels.size()))) return nullptr;
  return form;
}

bool object_form::read_labels(std::string_view schema, std::size_t label_bytes) {
  schema_ = schema;
  fingerprint_ = stable_hash_of(schema_);
  labels_ = std::string_view{schema_}.substr(schema_.size() - label_bytes);
  auto in = labels_;
  for (auto& part : parts_) {
    bool has_default = false;
    if (!take_label_text(in, part.field) || !take_label_text(in, part.type) ||
        !plain_bytes::take(in, has_default))
      return false;
    if (has_default && !take_label_text(in, part.default_bytes.emplace())) return false;
  }
  return in.empty();
}

// -- compared ----------------------------------------------------------------------------------------------

namespace {

using pair_of_parts = std::pair<const form_part*, const form_part*>;

/// `seen`: what is being compared further up, as a type may contain itself.
bool covers(const form_part& newer, const form_part& older, std::set<pair_of_parts>& seen) {
  if (newer.kind != older.kind || newer.count != older.count) return false;
  const bool may_grow = newer.kind == '(';
  if (newer.parts.size() < older.parts.size()) return false;
  if (!may_grow && newer.parts.size() != older.parts.size()) return false;
  if (!seen.emplace(&newer, &older).second) return true;
  for (std::size_t at = 0; at < older.parts.size(); ++at)
    if (!covers(*newer.parts[at], *older.parts[at], seen)) return false;
  return true;
}

/// Each kind of object in it once, by its text.
void gather_objects(const form_part& in, std::map<std::string_view, const form_part*>& found) {
  if (in.kind == '(' && !found.emplace(in.text, &in).second) return;
  for (const auto* part : in.parts) gather_objects(*part, found);
}

/// How many fields each object with this text keeps.
using cuts = std::map<std::string_view, std::size_t>;

/// @pre nothing in it contains itself
void append_cut(const form_part& of, const cuts& keep, std::string& out) {
  if (of.parts.empty()) {
    out += of.text;
    return;
  }
  const auto cut = of.kind == '(' ? keep.find(of.text) : keep.end();
  out += of.kind;
  if (of.kind == '{') out += std::to_string(of.count) + ':';
  const auto fields = cut == keep.end() ? of.parts.size() : cut->second;
  for (std::size_t at = 0; at < fields; ++at) append_cut(*of.parts[at], keep, out);
  out += of.kind == '(' ? ')' : of.kind == '<' ? '>' : of.kind == '[' ? ']' : '}';
}

}  // namespace

bool covers(const form_part& newer, const form_part& older) {
  std::set<pair_of_parts> seen;
  return covers(newer, older, seen);
}

std::vector<form_ptr> shorter_forms(const form_part& of, std::size_t forms_max) {
  std::vector<form_ptr> forms;
  if (of.text.find('^') != std::string_view::npos) return forms;
  std::map<std::string_view, const form_part*> objects;
  gather_objects(of, objects);
  std::set<cuts> known;
  std::vector<cuts> last(1);  // those that lack one field less than the next
  while (!last.empty() && forms.size() < forms_max) {
    std::vector<cuts> next;
    for (const auto& before : last) {
      for (const auto& [text, object] : objects) {
        auto cut = before;
        const auto keeps = cut.try_emplace(text, object->parts.size()).first;
        if (keeps->second < 2 || forms.size() == forms_max) continue;
        --keeps->second;
        if (!known.insert(cut).second) continue;
        std::string shorter;
        append_cut(of, cut, shorter);
        forms.push_back(object_form::parse(shorter));
        next.push_back(std::move(cut));
      }
    }
    last = std::move(next);
  }
  return forms;
}

// -- passed over -------------------------------------------------------------------------------------------

namespace {

class passer {
 public:
  explicit passer(std::string_view bytes) : left_{bytes} {}

  [[nodiscard]] std::size_t left() const { return left_.size(); }
  [[nodiscard]] bool is_blank() const { return is_blank_; }

  // NOLINTNEXTLINE(misc-no-recursion): as deep as the value, up to depth_max
  bool pass(const form_part& what) {
    std::uint64_t count = 0;
    switch (what.kind) {
      case '1':
      case '2':
      case '4':
      case '8': return skip(static_cast<std::uint64_t>(what.kind - '0'), 1);
      case 's': return length(count) && skip(count, 1);
      case 'd': return length(count) && skip(count, 2);
      case 'q': return length(count) && skip(count, 4);
      case 'b': return length(count) && (count == 0 || (length(count) && skip(count, 1)));
      case '[': return length(count) && pass_each(*what.parts.front(), count);
      case '{': return pass_each(*what.parts.front(), what.count);
      case '<':
      case '(': return pass_fields(what);
      default: return false;
    }
  }

 private:
  // NOLINTNEXTLINE(misc-no-recursion)
  bool pass_fields(const form_part& what) {
    if (++depth_ > depth_max) return false;
    const bool good = std::ranges::all_of(what.parts, [this](const auto* part) { return pass(*part); });
    --depth_;
    return good;
  }

  // NOLINTNEXTLINE(misc-no-recursion)
  bool pass_each(const form_part& what, std::uint64_t count) {
    for (; count > 0; --count) {
      const auto before = left_.size();
      if (!pass(what)) return false;
      if (left_.size() == before) return true;  // they take no bytes, however many there are
    }
    return true;
  }

  bool skip(std::uint64_t units, std::uint64_t size) {
    if (units > left_.size() / size) return false;
    const auto bytes = left_.substr(0, units * size);
    is_blank_ = is_blank_ && std::ranges::all_of(bytes, [](char byte) { return byte == 0; });
    left_.remove_prefix(bytes.size());
    return true;
  }

  bool length(std::uint64_t& count) {
    std::size_t read = 0;
    if (!plain_bytes::take_length(left_, read)) return false;
    count = read;
    is_blank_ = is_blank_ && count == 0;
    return true;
  }

  std::string_view left_;
  std::size_t depth_ = 0;
  bool is_blank_ = true;
};

}  // namespace

passed_over pass_over(const form_part& what, std::string_view bytes) {
  passer over{bytes};
  const bool is_whole = over.pass(what);
  return {is_whole, over.is_blank(), bytes.size() - over.left()};
}

}  // namespace bulwark
