// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/object_form.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <utility>

#include "bulwark/actors/core/plain_bytes.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "same_layout.hpp"

namespace bulwark {

namespace {

constexpr std::size_t text_bytes_max = 1u << 20;
constexpr std::size_t depth_max = 200;  ///< This limits the nesting of forms and of recursive values.

bool take_label_text(std::string_view& in, std::string_view& text) {
  std::size_t length = 0;
  if (!plain_bytes::take_length(in, length) || length > in.size()) return false;
  text = in.substr(0, length);
  in.remove_prefix(length);
  return true;
}

bool is_leaf(char kind) { return std::string_view{"1248sdqbx"}.find(kind) != std::string_view::npos; }

}  // namespace

// -- parsing ----------------------------------------------------------------------------------------------

class object_form::reader {
 public:
  explicit reader(object_form& form) : form_{form}, remaining_{form.text_} {}

  bool read() {
    form_.root_ = read_part();
    return form_.root_ && remaining_.empty();
  }

 private:
  bool take(char mark) {
    if (!remaining_.starts_with(mark)) return false;
    remaining_.remove_prefix(1);
    return true;
  }

  bool take_number(std::uint64_t& number) {
    const auto [end, error] =
        std::from_chars(remaining_.data(), remaining_.data() + remaining_.size(), number);
    if (error != std::errc{}) return false;
    remaining_.remove_prefix(static_cast<std::size_t>(end - remaining_.data()));
    return true;
  }

  const form_part* read_part() {
    if (remaining_.empty() || depth_ == depth_max) return nullptr;
    const auto* start = remaining_.data();
    const char mark = remaining_.front();
    remaining_.remove_prefix(1);
    if (mark == '^') {
      std::uint64_t up = 0;
      return take_number(up) && up < enclosing_.size() ? enclosing_[enclosing_.size() - 1 - up] : nullptr;
    }
    auto& part = form_.parts_.emplace_back();
    part.kind = mark;
    ++depth_;
    const bool is_valid = is_leaf(mark) || fill(part);
    --depth_;
    if (!is_valid) return nullptr;
    part.text = {start, static_cast<std::size_t>(remaining_.data() - start)};
    return &part;
  }

  bool fill(form_part& part) {
    switch (part.kind) {
      case '[': return add_child(part) && take(']');
      case '{': return take_number(part.count) && take(':') && add_child(part) && take('}');
      case '<': return add_until(part, '>');
      case '(': {
        enclosing_.push_back(&part);
        const bool is_valid = add_until(part, ')');
        enclosing_.pop_back();
        return is_valid;
      }
      default: return false;
    }
  }

  bool add_child(form_part& part) {
    part.parts.push_back(read_part());
    return part.parts.back() != nullptr;
  }

  bool add_until(form_part& part, char end) {
    while (!take(end))
      if (!add_child(part)) return false;
    return true;
  }

  object_form& form_;
  std::string_view remaining_;
  std::vector<const form_part*> enclosing_;  ///< The enclosing objects, with the innermost last.
  std::size_t depth_ = 0;
};

std::shared_ptr<const object_form> object_form::parse(std::string_view text) {
  const auto input = text;
  const bool is_schema = input.starts_with(schema_mark);
  std::string_view labels;
  if (is_schema) {
    labels = input.substr(1);
    if (!take_label_text(labels, text)) return nullptr;
  }
  if (text.size() > text_bytes_max) return nullptr;
  std::shared_ptr<object_form> form{new object_form{text}};
  if (!reader{*form}.read() || (is_schema && !form->read_labels(input, labels.size()))) return nullptr;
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

// -- comparison -------------------------------------------------------------------------------------------

namespace {

using pair_of_parts = std::pair<const form_part*, const form_part*>;

/// `seen` holds the pairs that were already visited, because a type may be recursive.
bool covers(const form_part& newer, const form_part& older, std::set<pair_of_parts>& seen) {
  if (have_same_layout(newer, older) || replaces_opaque(newer, older)) return true;
  if (newer.kind != older.kind || newer.count != older.count) return false;
  const bool may_grow = newer.kind == '(';
  if (newer.parts.size() < older.parts.size()) return false;
  if (!may_grow && newer.parts.size() != older.parts.size()) return false;
  if (!seen.emplace(&newer, &older).second) return true;
  for (std::size_t index = 0; index < older.parts.size(); ++index)
    if (!covers(*newer.parts[index], *older.parts[index], seen)) return false;
  return true;
}

/// Collects each distinct object of the form, keyed by its text.
void gather_objects(const form_part& form, std::map<std::string_view, const form_part*>& found) {
  if (form.kind == '(' && !found.emplace(form.text, &form).second) return;
  for (const auto* part : form.parts) gather_objects(*part, found);
}

/// Maps the text of an object to the number of fields that it keeps.
using field_counts = std::map<std::string_view, std::size_t>;

/// @pre the form is not recursive
void append_truncated(const form_part& form, const field_counts& keep, std::string& out) {
  if (form.parts.empty()) {
    out += form.text;
    return;
  }
  const auto cut = form.kind == '(' ? keep.find(form.text) : keep.end();
  out += form.kind;
  if (form.kind == '{') out += std::to_string(form.count) + ':';
  const auto fields = cut == keep.end() ? form.parts.size() : cut->second;
  for (std::size_t index = 0; index < fields; ++index) append_truncated(*form.parts[index], keep, out);
  constexpr std::string_view opening = "(<[{", closing = ")>]}";
  out += closing[opening.find(form.kind)];
}

}  // namespace

bool replaces_opaque(const form_part& part, const form_part& older) {
  if (older.kind != 'x') return false;
  if (part.type.empty()) return part.kind == '[' || part.text.starts_with("([");
  return part.type == "optional" || part.type == variant_label;
}

bool covers(const form_part& newer, const form_part& older) {
  std::set<pair_of_parts> seen;
  return covers(newer, older, seen);
}

std::vector<form_ptr> shorter_forms(const form_part& form, std::size_t forms_max) {
  std::vector<form_ptr> forms;
  if (form.text.contains('^')) return forms;
  std::map<std::string_view, const form_part*> objects;
  gather_objects(form, objects);
  std::set<field_counts> known;
  std::vector<field_counts> last(1);  // Each round drops one more field than the last.
  while (!last.empty() && forms.size() < forms_max) {
    std::vector<field_counts> next;
    for (const auto& before : last) {
      for (const auto& [text, object] : objects) {
        auto cut = before;
        const auto kept_fields = cut.try_emplace(text, object->parts.size()).first;
        if (kept_fields->second < 2 || forms.size() == forms_max) continue;
        --kept_fields->second;
        if (!known.insert(cut).second) continue;
        std::string shorter;
        append_truncated(form, cut, shorter);
        forms.push_back(object_form::parse(shorter));
        next.push_back(std::move(cut));
      }
    }
    last = std::move(next);
  }
  return forms;
}

// -- skipping ---------------------------------------------------------------------------------------------

namespace {

class value_skipper {
 public:
  explicit value_skipper(std::string_view bytes) : remaining_{bytes} {}

  [[nodiscard]] std::size_t left() const { return remaining_.size(); }
  [[nodiscard]] bool is_blank() const { return is_blank_; }

  // NOLINTNEXTLINE(misc-no-recursion): as deep as the value, up to depth_max
  bool pass(const form_part& form) {
    std::uint64_t count = 0;
    switch (form.kind) {
      case '1':
      case '2':
      case '4':
      case '8': return skip(static_cast<std::uint64_t>(form.kind - '0'), 1);
      case 's': return length(count) && skip(count, 1);
      case 'd': return length(count) && skip(count, 2);
      case 'q': return length(count) && skip(count, 4);
      case 'b': return length(count) && (count == 0 || (length(count) && skip(count, 1)));
      case '[': return length(count) && pass_each(*form.parts.front(), count);
      case '{': return pass_each(*form.parts.front(), form.count);
      case '<':
      case '(': return pass_fields(form);
      default: return false;
    }
  }

 private:
  // NOLINTNEXTLINE(misc-no-recursion)
  bool pass_fields(const form_part& form) {
    if (++depth_ > depth_max) return false;
    const bool is_valid = std::ranges::all_of(form.parts, [this](const auto* part) { return pass(*part); });
    --depth_;
    return is_valid;
  }

  // NOLINTNEXTLINE(misc-no-recursion)
  bool pass_each(const form_part& form, std::uint64_t count) {
    for (; count > 0; --count) {
      const auto before = remaining_.size();
      if (!pass(form)) return false;
      if (remaining_.size() == before) return true;  // The elements take no bytes, however many there are.
    }
    return true;
  }

  bool skip(std::uint64_t units, std::uint64_t size) {
    if (units > remaining_.size() / size) return false;
    const auto bytes = remaining_.substr(0, units * size);
    is_blank_ = is_blank_ && std::ranges::all_of(bytes, [](char byte) { return byte == 0; });
    remaining_.remove_prefix(bytes.size());
    return true;
  }

  bool length(std::uint64_t& count) {
    std::size_t read = 0;
    if (!plain_bytes::take_length(remaining_, read)) return false;
    count = read;
    is_blank_ = is_blank_ && count == 0;
    return true;
  }

  std::string_view remaining_;
  std::size_t depth_ = 0;
  bool is_blank_ = true;
};

}  // namespace

passed_over pass_over(const form_part& form, std::string_view bytes) {
  value_skipper skipper{bytes};
  const bool is_whole = skipper.pass(form);
  return {is_whole, skipper.is_blank(), bytes.size() - skipper.left()};
}

}  // namespace bulwark
