// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/stored_message.hpp"

#include "bulwark/actors/known_schemas.hpp"
#include "bulwark/actors/message_schemas.hpp"
#include "encoded_value.hpp"

namespace bulwark {

packed with_schema(packed value) {
  if (value.schema == 0) return value;
  if (const auto schema = schema_of(value); schema && !schema->schema().empty())
    value.form = schema->schema();
  value.schema = 0;
  return value;
}

packed without_schema(packed value) {
  if (const auto schema = learn_schema(value.form)) {
    value.form = schema->text();
    value.schema = schema->fingerprint();
  }
  return value;
}

stored_message store_message(caf::actor_system& system, const caf::message& content) {
  const auto encoded = attach_schemas(system, content);
  if (!encoded.match_elements<encoded_value>())
    throw schema_error{message_type_names(content) +
                       " cannot be stored; expected a struct named in BULWARK_MESSAGES"};
  const auto& value = encoded.get_as<encoded_value>(0);
  return {value.type, {value.schema, value.bytes}};
}

caf::message load_message(caf::actor_system& system, const stored_message& stored) {
  return resolve_schemas(
      system, caf::make_message(encoded_value{stored.type, stored.value.form, stored.value.bytes}));
}

}  // namespace bulwark
