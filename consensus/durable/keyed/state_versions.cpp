// SPDX-License-Identifier: BSD-3-Clause
#include "state_versions.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/known_schemas.hpp"
#include "core/table/first_schema.hpp"

namespace bulwark::consensus::keys {

state_versions::state_versions(packed (*make_default)(), bool accepts_new_default)
    : make_default_{make_default},
      default_state_{make_default()},
      own_{schema_of(default_state_)},
      accepts_new_default_{accepts_new_default} {}

void state_versions::fill(exchange& command) const {
  const auto add_if_missing = [&](const packed& value) {
    if (value.schema != 0 && !stored_schemas_.contains(value.schema)) add_schema_of(value, command.schemas);
  };
  add_if_missing(default_state_);
  for (const auto& [schema, value] : element_types_) add_if_missing(value);
  for (const auto& handled : command.handled) add_if_missing(handled.record.answer);
  for (const auto& change : command.extension.requests) add_if_missing(change.record.answer);
  command.known_schemas = static_cast<std::uint32_t>(stored_schemas_.size());
  command.known_defaults = static_cast<std::uint32_t>(defaults_.size());
  if (own_default_ == 0) command.default_state = default_state_;
}

void state_versions::note_element(const packed& value) {
  if (!element_types_.contains(value.schema)) element_types_[value.schema] = {value.form, {}, value.schema};
}

void state_versions::update(view& reply) {
  if (!reply.is_version_2 || !reply.schemas.empty()) stored_schemas_.clear();
  learn_schemas(reply.schemas);
  for (const auto& schema : reply.schemas) stored_schemas_.insert(stable_hash_of(schema));
  if (!reply.is_version_2 || !reply.defaults.empty()) {
    defaults_ = std::move(reply.defaults);
    const auto own = std::ranges::find(defaults_, default_state_);
    own_default_ = own == defaults_.end() ? 0 : static_cast<std::uint32_t>(own - defaults_.begin()) + 1;
  }
  if (std::exchange(untracked_default_, reply.untracked_default) != reply.untracked_default) {
    const bool is_known = untracked_default_ != 0 && untracked_default_ <= defaults_.size();
    const bool must_keep =
        is_known && !accepts_new_default_ && differs_from_default(defaults_[untracked_default_ - 1]);
    kept_default_ = must_keep ? untracked_default_ : 0;
  }
  // A default that is computed, such as a timestamp, is meant to differ from key to key.
  if (kept_default_ != 0 && make_default_() != default_state_) kept_default_ = 0;
}

/// Compares only the fields that both states have.
bool state_versions::differs_from_default(const packed& other) const {
  if (other.form == default_state_.form) return other.bytes != default_state_.bytes;
  const auto schema = schema_of(other);
  if (!schema || !own_) return false;
  if (const auto common = drop_new_fields(own_->root(), default_state_.bytes, schema->root()))
    return common->bytes != other.bytes && (common->problem.empty() || !other.form.contains('x'));
  const auto common = drop_new_fields(schema->root(), other.bytes, own_->root());
  return common && common->bytes != default_state_.bytes;
}

const packed& state_versions::effective_state(const kept_key& stored) const {
  if (!stored.state.form.empty()) return stored.state;
  const auto version = stored.default_version != 0 ? stored.default_version : kept_default_;
  if (version == 0 || version > defaults_.size()) return default_state_;
  return defaults_[version - 1];
}

form_ptr state_versions::schema_of_state(const packed& state) const {
  if (state.schema == 0) return schema_of({state.form, {}, first_schema{defaults_}.schema_of(state)});
  return schema_of(state);
}

packed state_versions::for_actor(const kept_key& stored) const {
  const auto& state = effective_state(stored);
  if (&state == &default_state_) return {};
  if (!own_ || state.schema == default_state_.schema) return state;
  const auto schema = schema_of_state(state);
  require_compatible(schema, *own_);
  auto known = drop_new_fields(schema->root(), state.bytes, own_->root());
  if (!known) return state;
  if (!known->problem.empty()) throw schema_error{known->problem};
  return {default_state_.form, std::move(known->bytes), default_state_.schema};
}

void state_versions::store(packed reported, kept_key& stored) const {
  const auto& before = effective_state(stored);
  const auto& after = reported.form.empty() ? default_state_ : reported;
  if (before.form == after.form && before.bytes == after.bytes) return;
  if (own_ && before.form != after.form) {
    const auto schema = schema_of_state(before);
    if (const auto known = drop_new_fields(schema->root(), before.bytes, own_->root())) {
      if (known->bytes == after.bytes) return;
      if (!known->lost_field.empty())
        reported = {before.form, restore_new_fields(schema->root(), before.bytes, own_->root(), after.bytes),
                    before.schema};
    } else if (auto older = drop_new_fields(own_->root(), after.bytes, schema->root());
               older && older->lost_field.empty()) {
      if (older->bytes == before.bytes) return;
      // While no schemas are recorded, an older release cannot tell that new fields have their defaults.
      if (defaults_.empty() && !reported.form.empty()) reported = {before.form, std::move(older->bytes)};
    }
  }
  stored.default_version = reported.form.empty() ? own_default_ : 0;
  stored.state = std::move(reported);
}

}  // namespace bulwark::consensus::keys
