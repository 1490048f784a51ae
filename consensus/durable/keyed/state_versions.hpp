// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "bulwark/actors/core/object_form.hpp"
#include "bulwark/consensus/core/key_messages.hpp"

namespace bulwark::consensus::keys {

/// Translates between a key's stored record, which any release may have written, and the state of an actor of
/// this release. It belongs to one host.
class state_versions {
 public:
  state_versions(packed (*make_default)(), bool accepts_new_default);

  /// Adds the schemas and the default state that the table lacks. The saves and handled requests must be
  /// there already.
  void fill(exchange& command) const;
  void update(view& reply);
  /// Makes fill() add the schema of an element of a collection.
  void note_element(const packed& value);

  /// Returns the state that an actor starts with. Throws schema_error.
  [[nodiscard]] packed for_actor(const kept_key& stored) const;
  /// Changes `stored` to the state that its actor has reported. Throws schema_error.
  void store(packed reported, kept_key& stored) const;

  /// Returns whether keys without a record keep an old default state. They do if this release has changed the
  /// default, and some keys may have returned to the old one without being tracked.
  [[nodiscard]] bool keeps_old_default() const { return kept_default_ != 0; }

 private:
  [[nodiscard]] const packed& effective_state(const kept_key& stored) const;
  [[nodiscard]] form_ptr schema_of_state(const packed& state) const;
  [[nodiscard]] bool differs_from_default(const packed& other) const;

  packed (*const make_default_)();
  const packed default_state_;
  const form_ptr own_;
  const bool accepts_new_default_;
  std::set<std::uint64_t> stored_schemas_;
  std::map<std::uint64_t, packed> element_types_;  ///< These have no bytes.
  std::vector<packed> defaults_;
  // These are positions in defaults_, from 1, or 0.
  std::uint32_t own_default_ = 0, untracked_default_ = 0, kept_default_ = 0;
};

}  // namespace bulwark::consensus::keys
