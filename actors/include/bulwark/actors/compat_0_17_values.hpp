// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// For each type in a message, CAF 0.17 generates about a hundred functions. The library instead has one class
// for the messages that consist of a declared struct, which needs only the seven functions below.

#include <caf/actor_system_config.hpp>
#include <caf/deserializer.hpp>
#include <caf/detail/stringification_inspector.hpp>
#include <caf/make_message.hpp>
#include <caf/serializer.hpp>
#include <cstddef>
#include <new>
#include <type_traits>
#include <typeinfo>

namespace bulwark::detail {

template <class T>
concept declared_struct = requires(T* object) {
  bulwark_knows_fields(object);
};

template <class T>
inline constexpr bool fits_into_message =
    std::conjunction_v<std::is_default_constructible<T>, std::is_copy_constructible<T>,
                       std::negation<caf::allowed_unsafe_message_type<T>>, caf::detail::is_serializable<T>,
                       std::bool_constant<alignof(T) <= alignof(std::max_align_t)>>;

/// Matches the types that get bulwark's own kind of message.
template <class T>
concept plain_message = !std::is_const_v<T> && declared_struct<T> && fits_into_message<T>;

/// The first three functions construct a value at `place`.
struct value_functions {
  const std::type_info* type;
  std::size_t size;
  void (*create)(void* place);
  void (*copy)(void* place, const void* source);
  void (*move)(void* place, void* source);
  void (*destroy)(void* value);
  caf::error (*save)(caf::serializer& sink, void* value);
  caf::error (*load)(caf::deserializer& source, void* value);
  void (*print)(caf::detail::stringification_inspector& out, void* value);
};

template <class T>
struct functions_of {
  static void create(void* place) { ::new (place) T(); }
  static void copy(void* place, const void* source) { ::new (place) T(*static_cast<const T*>(source)); }
  static void move(void* place, void* source) { ::new (place) T(static_cast<T&&>(*static_cast<T*>(source))); }
  static void destroy(void* value) { static_cast<T*>(value)->~T(); }
  static caf::error save(caf::serializer& sink, void* value) { return sink(*static_cast<T*>(value)); }
  static caf::error load(caf::deserializer& source, void* value) { return source(*static_cast<T*>(value)); }
  static void print(caf::detail::stringification_inspector& out, void* value) {
    out(*static_cast<T*>(value));
  }

  static constexpr value_functions table{&typeid(T), sizeof(T), create, copy, move,
                                         destroy,    save,      load,   print};
};

[[nodiscard]] caf::message message_by_moving(const value_functions& functions, void* value);
void add_value_type(caf::actor_system_config& config, const char* name, const value_functions& functions);

/// Works like caf::make_message(), and moves from the value.
template <class T>
[[nodiscard]] caf::message message_from(T& value) {
  if constexpr (plain_message<T>)
    return message_by_moving(functions_of<T>::table, __builtin_addressof(value));
  else
    return caf::make_message(static_cast<T&&>(value));
}

template <caf::type_id_t Id>
struct block_of_one_type {
  static constexpr caf::type_id_t begin = Id, end = Id + 1;
};

template <caf::type_id_t Id>
void add_message_type(caf::actor_system_config& config) {
  using type = typename caf::type_by_id<Id>::type;
  if constexpr (plain_message<type>)
    add_value_type(config, caf::type_name_by_id<Id>::value, functions_of<type>::table);
  else
    config.add_message_types<block_of_one_type<Id>>();
}

}  // namespace bulwark::detail
