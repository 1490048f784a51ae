// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/replicated_forms.hpp"

#include <algorithm>
#include <array>
#include <type_traits>
#include <utility>

#include "bulwark/actors/core/schema_builder.hpp"
#include "bulwark/actors/core/schema_changes.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/core/wire.hpp"

namespace bulwark::consensus {

// -- layouts -----------------------------------------------------------------------------------------------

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
  if (form_->text() == other.form_->text() && form_->labels() == other.form_->labels()) return {};
  return find_incompatibility(other.form_->root(), form_->root());
}

state_forms::exchange state_forms::exchange_in(std::size_t list, std::size_t kind) const {
  const auto& entries = form_->root().parts[list]->parts;
  if (kind >= entries.size() / 2) return {};
  return {entries[2 * kind], entries[2 * kind + 1]};
}

// -- negotiation messages ----------------------------------------------------------------------------------

namespace {

constexpr std::uint8_t negotiation_version = 1;

template <std::size_t Kind>
bool read_negotiation_message(wire_reader& in, forms_word& word) {
  auto& fields = word.emplace<Kind>();
  std::string_view text;
  if constexpr (Kind == 0) {
    return in.get(fields.token);
  } else if constexpr (Kind == 1) {
    std::uint8_t understands = 0;
    if (!in.get(fields.to) || !in.get(fields.from) || !in.get(understands) || !in.get_bytes(text))
      return false;
    if (!in.get(fields.node)) return false;
    fields.understands = understands != 0;
    fields.forms = text;
  } else if constexpr (Kind == 2) {
    if (!in.get(fields.number) || !in.get(fields.giver) || !in.get_bytes(text)) return false;
    fields.forms = text;
  } else if constexpr (Kind == 4) {
    return in.read(fields.question, fields.node, fields.schema);
  } else if constexpr (Kind == 5) {
    return in.read(fields.schema);
  } else {
    if (!in.get(fields.agreement) || !in.get(fields.offset) || !in.get(fields.total) || !in.get_bytes(text))
      return false;
    fields.bytes = text;
  }
  return true;
}

}  // namespace

std::string encode(const forms_word& word) {
  std::string encoded;
  wire_writer out{encoded};
  out.put(negotiation_version);
  out.put(static_cast<std::uint8_t>(word.index()));
  std::visit(
      [&out](const auto& fields) {
        using type = std::remove_cvref_t<decltype(fields)>;
        if constexpr (std::is_same_v<type, forms_question>) {
          out.put(fields.token);
        } else if constexpr (std::is_same_v<type, forms_answer>) {
          out.put(fields.to);
          out.put(fields.from);
          out.put(static_cast<std::uint8_t>(fields.understands ? 1 : 0));
          out.put_bytes(fields.forms);
          out.put(fields.node);
        } else if constexpr (std::is_same_v<type, forms_agreement>) {
          out.put(fields.number);
          out.put(fields.giver);
          out.put_bytes(fields.forms);
        } else if constexpr (std::is_same_v<type, schema_offer>) {
          out.write(fields.question, fields.node, fields.schema);
        } else if constexpr (std::is_same_v<type, schema_agreement>) {
          out.write(fields.schema);
        } else {
          out.put(fields.agreement);
          out.put(fields.offset);
          out.put(fields.total);
          out.put_bytes(fields.bytes);
        }
      },
      word);
  return encoded;
}

std::optional<forms_word> decode_forms_word(std::string_view encoded) {
  wire_reader in{encoded};
  std::uint8_t version = 0;
  std::uint8_t kind = 0;
  if (!in.get(version) || version != negotiation_version || !in.get(kind)) return std::nullopt;
  forms_word word;
  constexpr std::array readers{read_negotiation_message<0>, read_negotiation_message<1>,
                               read_negotiation_message<2>, read_negotiation_message<3>,
                               read_negotiation_message<4>, read_negotiation_message<5>};
  const bool is_valid = kind < readers.size() && readers[kind](in, word);
  return is_valid && in.complete() ? std::optional{std::move(word)} : std::nullopt;
}

// -- the decision ------------------------------------------------------------------------------------------

namespace {

struct member_program {
  const forms_answer* answer;
  state_forms supported;
};

/// Returns the layouts that all programs support, or an empty object if the programs have diverged.
state_forms common_forms(const std::vector<member_program>& programs) {
  for (const auto& program : programs)
    if (std::ranges::all_of(programs,
                            [&](const auto& other) { return other.supported.covers(program.supported); }))
      return program.supported;
  return {};
}

state_forms next_forms(const std::vector<member_program>& programs, const state_forms& agreed) {
  auto common = common_forms(programs);
  if (!agreed) return common;
  if (!common || common.covers(agreed)) return common ? common : agreed;
  const auto older_count =
      std::ranges::count_if(programs, [&](const auto& program) { return !program.supported.covers(agreed); });
  const bool is_majority = 2 * static_cast<std::size_t>(older_count) > programs.size();
  return is_majority && agreed.covers(common) ? common : agreed;
}

}  // namespace

std::optional<forms_agreement> conclude(const std::vector<forms_answer>& answers, const state_forms& agreed,
                                        std::size_t members) {
  std::vector<member_program> programs;
  for (const auto& answer : answers)
    if (state_forms supported{answer.forms}) programs.push_back({&answer, std::move(supported)});
  if (members == 0 || programs.size() < members) return std::nullopt;
  const auto next = next_forms(programs, agreed);
  if (!next) return std::nullopt;
  std::uint64_t donor = 0;
  bool needs_transfer = false;
  for (const auto& program : programs) {
    if (program.answer->understands)
      donor = std::max(donor, program.answer->from);
    else
      needs_transfer = needs_transfer || program.supported.covers(next);
  }
  if (!needs_transfer) donor = 0;
  if (donor == 0 && agreed && next.text() == agreed.text()) return std::nullopt;
  return forms_agreement{0, donor, next.text()};
}

// -- schema_table ------------------------------------------------------------------------------------------

std::shared_ptr<schema_table> table_of_process(const std::shared_ptr<schema_table>& declared) {
  if (!is_simulated()) return declared;
  using table_ptr = std::shared_ptr<schema_table>;
  auto& own = process_local<std::map<table_ptr, table_ptr>>()[declared];
  if (!own) own = std::make_shared<schema_table>();
  return own;
}

void schema_table::show(standing status) {
  {
    const std::lock_guard guard{mutex_};
    standing_ = std::move(status);
  }
  notify_listeners({});
}

void schema_table::pass_on(forms_word word, std::uint64_t sent_ms) {
  notify_listeners({.word = std::move(word), .said_ms = sent_ms});
}

bool schema_table::is_here(std::uint64_t front) const {
  const std::lock_guard guard{mutex_};
  return listeners_.contains(front);
}

void schema_table::hand_over(std::uint64_t agreement, std::string state) {
  notify_listeners({.agreement = agreement, .state = std::make_shared<const std::string>(std::move(state))});
}

void schema_table::join(std::uint64_t front, listener callback) {
  const std::lock_guard guard{mutex_};
  listeners_.insert_or_assign(front, std::move(callback));
}

void schema_table::leave(std::uint64_t front) {
  const std::lock_guard guard{mutex_};
  listeners_.erase(front);
}

schema_table::standing schema_table::now() const {
  const std::lock_guard guard{mutex_};
  return standing_;
}

void schema_table::notify_listeners(const news& notification) {
  const std::lock_guard guard{mutex_};
  for (const auto& [front, callback] : listeners_) callback(notification);
}

}  // namespace bulwark::consensus
