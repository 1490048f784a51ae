// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/replicated_forms.hpp"

#include <algorithm>
#include <array>
#include <type_traits>
#include <utility>

#include "bulwark/actors/core/schema_builder.hpp"
#include "bulwark/actors/core/schema_changes.hpp"
#include "bulwark/consensus/core/wire.hpp"

namespace bulwark::consensus {

// -- forms -------------------------------------------------------------------------------------------------

state_forms::state_forms(std::string_view text) : form_{object_form::parse(text)} {
  const auto is_list = [](const form_part& part) { return part.kind == '(' && part.parts.size() % 2 == 0; };
  if (!form_) return;
  const auto& root = form_->root();
  if (root.kind != '(' || root.parts.size() != 3 || !is_list(*root.parts[0]) || !is_list(*root.parts[1]))
    form_ = nullptr;
}

state_forms::state_forms(const std::vector<form_ptr>& commands, const std::vector<form_ptr>& queries,
                         const form_ptr& state) {
  schema_builder builder;
  const auto add_list = [&](std::string_view name, const std::vector<form_ptr>& schemas) {
    builder.begin('(', name);
    for (const auto& schema : schemas) builder.add(*schema);
    builder.end();
  };
  builder.begin('(', "the replicated state");
  add_list("the commands and their replies", commands);
  add_list("the queries and their replies", queries);
  builder.add(*state);
  builder.end();
  form_ = builder.finish();
}

std::string state_forms::conflict_with(const state_forms& other) const {
  return find_incompatibility(other.form_->root(), form_->root());
}

state_forms::exchange state_forms::exchange_in(std::size_t list, std::size_t kind) const {
  const auto& all = form_->root().parts[list]->parts;
  if (kind >= all.size() / 2) return {};
  return {all[2 * kind], all[2 * kind + 1]};
}

// -- words -------------------------------------------------------------------------------------------------

namespace {

constexpr std::uint8_t word_version = 1;

template <std::size_t Kind>
bool read_word(wire_reader& in, forms_word& word) {
  auto& what = word.emplace<Kind>();
  std::string_view text;
  if constexpr (Kind == 0) {
    return in.get(what.token);
  } else if constexpr (Kind == 1) {
    std::uint8_t understands = 0;
    if (!in.get(what.to) || !in.get(what.from) || !in.get(understands) || !in.get_bytes(text)) return false;
    if (!in.get(what.node)) return false;
    what.understands = understands != 0;
    what.forms = text;
  } else if constexpr (Kind == 2) {
    if (!in.get(what.number) || !in.get(what.giver) || !in.get_bytes(text)) return false;
    what.forms = text;
  } else if constexpr (Kind == 4) {
    return in.read(what.question, what.node, what.schema);
  } else if constexpr (Kind == 5) {
    return in.read(what.schema);
  } else {
    if (!in.get(what.agreement) || !in.get(what.offset) || !in.get(what.total) || !in.get_bytes(text))
      return false;
    what.bytes = text;
  }
  return true;
}

}  // namespace

std::string encode(const forms_word& word) {
  std::string encoded;
  wire_writer out{encoded};
  out.put(word_version);
  out.put(static_cast<std::uint8_t>(word.index()));
  std::visit(
      [&out](const auto& what) {
        using type = std::remove_cvref_t<decltype(what)>;
        if constexpr (std::is_same_v<type, forms_question>) {
          out.put(what.token);
        } else if constexpr (std::is_same_v<type, forms_answer>) {
          out.put(what.to);
          out.put(what.from);
          out.put(static_cast<std::uint8_t>(what.understands ? 1 : 0));
          out.put_bytes(what.forms);
          out.put(what.node);
        } else if constexpr (std::is_same_v<type, forms_agreement>) {
          out.put(what.number);
          out.put(what.giver);
          out.put_bytes(what.forms);
        } else if constexpr (std::is_same_v<type, schema_offer>) {
          out.write(what.question, what.node, what.schema);
        } else if constexpr (std::is_same_v<type, schema_agreement>) {
          out.write(what.schema);
        } else {
          out.put(what.agreement);
          out.put(what.offset);
          out.put(what.total);
          out.put_bytes(what.bytes);
        }
      },
      word);
  return encoded;
}

std::optional<forms_word> decode_forms_word(std::string_view encoded) {
  wire_reader in{encoded};
  std::uint8_t version = 0;
  std::uint8_t kind = 0;
  if (!in.get(version) || version != word_version || !in.get(kind)) return std::nullopt;
  forms_word word;
  constexpr std::array readers{read_word<0>, read_word<1>, read_word<2>,
                               read_word<3>, read_word<4>, read_word<5>};
  const bool is_good = kind < readers.size() && readers[kind](in, word);
  return is_good && in.complete() ? std::optional{std::move(word)} : std::nullopt;
}

// -- the decision ------------------------------------------------------------------------------------------

namespace {

struct known_program {
  const forms_answer* answer;
  state_forms knows;
};

/// What all of them know; none if their programs do not build on each other.
state_forms common_to(const std::vector<known_program>& all) {
  for (const auto& one : all)
    if (std::ranges::all_of(all, [&](const auto& other) { return other.knows.covers(one.knows); }))
      return one.knows;
  return {};
}

state_forms next_forms(const std::vector<known_program>& all, const state_forms& agreed) {
  auto common = common_to(all);
  if (!agreed) return common;
  if (!common || common.covers(agreed)) return common ? common : agreed;
  const auto older = std::ranges::count_if(all, [&](const auto& one) { return !one.knows.covers(agreed); });
  const bool are_most = 2 * static_cast<std::size_t>(older) > all.size();
  return are_most && agreed.covers(common) ? common : agreed;
}

}  // namespace

std::optional<forms_agreement> conclude(const std::vector<forms_answer>& answers, const state_forms& agreed,
                                        std::size_t members) {
  std::vector<known_program> all;
  for (const auto& answer : answers)
    if (state_forms knows{answer.forms}) all.push_back({&answer, std::move(knows)});
  if (members == 0 || all.size() < members) return std::nullopt;
  const auto next = next_forms(all, agreed);
  if (!next) return std::nullopt;
  std::uint64_t giver = 0;
  bool is_lacked = false;
  for (const auto& one : all) {
    if (one.answer->understands)
      giver = std::max(giver, one.answer->from);
    else
      is_lacked = is_lacked || one.knows.covers(next);
  }
  if (!is_lacked) giver = 0;
  if (giver == 0 && agreed && next.text() == agreed.text()) return std::nullopt;
  return forms_agreement{0, giver, next.text()};
}

// -- the board ---------------------------------------------------------------------------------------------

void schema_table::show(standing now) {
  {
    const std::lock_guard guard{mutex_};
    standing_ = std::move(now);
  }
  tell_all({});
}

void schema_table::pass_on(forms_word word, std::uint64_t said_ms) {
  tell_all({.word = std::move(word), .said_ms = said_ms});
}

bool schema_table::is_here(std::uint64_t front) const {
  const std::lock_guard guard{mutex_};
  return fronts_.contains(front);
}

void schema_table::hand_over(std::uint64_t agreement, std::string state) {
  tell_all({.agreement = agreement, .state = std::make_shared<const std::string>(std::move(state))});
}

void schema_table::join(std::uint64_t front, listener tell) {
  const std::lock_guard guard{mutex_};
  fronts_.insert_or_assign(front, std::move(tell));
}

void schema_table::leave(std::uint64_t front) {
  const std::lock_guard guard{mutex_};
  fronts_.erase(front);
}

schema_table::standing schema_table::now() const {
  const std::lock_guard guard{mutex_};
  return standing_;
}

void schema_table::tell_all(const news& what) {
  const std::lock_guard guard{mutex_};
  for (const auto& [front, tell] : fronts_) tell(what);
}

}  // namespace bulwark::consensus
