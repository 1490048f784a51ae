// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/error.hpp>
#include <caf/fwd.hpp>

namespace bulwark::detail {

/// Marks the schema of a type whose `inspect` drives the inspector step by step. Only CAF can encode such a
/// type, so it travels without a schema, and cannot be stored.
struct custom_caf_encoding {};

template <class Inspector>
bool inspect(Inspector&, custom_caf_encoding&) {
  return false;
}

/// The low-level interface of the inspectors of CAF 1. Each call visits a custom_caf_encoding.
template <class Self>
class custom_encoding_calls {
 public:
  bool begin_object(auto&&...) { return visit_mark(); }
  bool end_object(auto&&...) { return visit_mark(); }
  bool begin_field(auto&&...) { return visit_mark(); }
  bool end_field(auto&&...) { return visit_mark(); }
  bool begin_tuple(auto&&...) { return visit_mark(); }
  bool end_tuple(auto&&...) { return visit_mark(); }
  bool begin_sequence(auto&&...) { return visit_mark(); }
  bool end_sequence(auto&&...) { return visit_mark(); }
  bool begin_associative_array(auto&&...) { return visit_mark(); }
  bool end_associative_array(auto&&...) { return visit_mark(); }
  bool begin_key_value_pair(auto&&...) { return visit_mark(); }
  bool end_key_value_pair(auto&&...) { return visit_mark(); }
  bool fetch_next_object_type(auto&&...) { return visit_mark(); }
  bool fetch_next_object_name(auto&&...) { return visit_mark(); }
  bool next_object_name_matches(auto&&...) { return visit_mark(); }
  bool assert_next_object_name(auto&&...) { return visit_mark(); }
  bool list(auto&&...) { return visit_mark(); }
  bool map(auto&&...) { return visit_mark(); }
  bool tuple(auto&&...) { return visit_mark(); }
  template <class T>
  bool begin_object_t() {
    return visit_mark();
  }
  [[nodiscard]] static caf::error get_error() { return {}; }
  [[nodiscard]] static caf::actor_system* context() { return nullptr; }

 protected:
  bool visit_mark() {
    custom_caf_encoding mark;
    static_cast<Self*>(this)->take(mark);
    return false;
  }
};

}  // namespace bulwark::detail
