// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/type_id.hpp>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/name_of_type.hpp"
#include "bulwark/actors/core/plain_fields.hpp"
#include "bulwark/actors/object_bytes.hpp"

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types and namespaces

/// Declares the messages of a namespace, which are plain structs. It defines their serialization, type ids
/// and field names, and registers them with every node_config.
///
///     namespace shop {
///     struct quote { using answer = int; int pieces = 0; };
///     }
///     BULWARK_MESSAGES(shop, 1000, quote, std::vector<quote>)
///
/// Use it once per namespace, at global scope, after the structs and before any code that uses them. Ids are
/// assigned in list order from `first`, which must be 1000 to 3800, so append new types to the list.
/// Likewise, append new fields to their struct; see docs/versions.md.
#define BULWARK_MESSAGES(ns, first, ...)                                                               \
  static_assert((first) >= 1000 && (first) <= 3800, "BULWARK_MESSAGES: the first id is 1000 to 3800"); \
  BULWARK_MESSAGES_UNREGISTERED(ns, first, __VA_ARGS__)                                                \
  namespace ns {                                                                                       \
  inline const bool knows_bulwark_messages = ::bulwark::detail::declare_block<bulwark_messages>(#ns);  \
  }

/// Declares the serialization and field names of a plain struct that is not a message itself, such as a state
/// or a part of a message. Use it in the namespace of the struct.
#define BULWARK_FIELDS(Type)                                                    \
  [[maybe_unused]] inline void bulwark_knows_fields(const Type*) {}             \
  template <class Inspector>                                                    \
  ::bulwark::detail::inspect_result<Inspector> inspect(Inspector& f, Type& x) { \
    return ::bulwark::detail::inspect_plain(f, x);                              \
  }

/// This variant is for libraries. They call declare_block() in one source file, so that their users need not
/// compile the registration.
#define BULWARK_MESSAGES_UNREGISTERED(ns, first, ...)                                                        \
  namespace ns {                                                                                             \
  using bulwark_messages = ::bulwark::detail::message_block<first, __VA_ARGS__>;                             \
  template <class T>                                                                                         \
  requires(bulwark_messages::describes<T>) void bulwark_knows_fields(const T*) {}                            \
  template <class Inspector, class T>                                                                        \
  requires(bulwark_messages::describes<T>)::bulwark::detail::inspect_result<Inspector> inspect(Inspector& f, \
                                                                                               T& x) {       \
    return ::bulwark::detail::inspect_plain(f, x);                                                           \
  }                                                                                                          \
  }                                                                                                          \
  namespace caf {                                                                                            \
  template <class T>                                                                                         \
  requires(::ns::bulwark_messages::has<T>) struct type_id<T> {                                               \
    static constexpr type_id_t value = ::ns::bulwark_messages::id_of<T>();                                   \
  };                                                                                                         \
  template <class T>                                                                                         \
  requires(::ns::bulwark_messages::has<T>) struct type_name<T> {                                             \
    static constexpr ::bulwark::detail::type_name_text value =                                               \
        ::bulwark::detail::ended_name_of_type<T>.data();                                                     \
  };                                                                                                         \
  template <type_id_t Id>                                                                                    \
  requires(::ns::bulwark_messages::has_id<Id>) struct type_by_id<Id> {                                       \
    using type = ::ns::bulwark_messages::type_of<Id>;                                                        \
  };                                                                                                         \
  template <type_id_t Id>                                                                                    \
  requires(::ns::bulwark_messages::has_id<Id>) struct type_name_by_id<Id>                                    \
      : type_name<::ns::bulwark_messages::type_of<Id>> {};                                                   \
  }

// NOLINTEND(bugprone-macro-parentheses)

namespace bulwark {

/// Matches types declared with BULWARK_MESSAGES or BULWARK_FIELDS.
template <class T>
concept has_named_fields = requires(const T* object) {
  bulwark_knows_fields(object);
};

/// Matches types that can be sent: those built into CAF, and those declared as messages in any way.
template <class T>
concept sendable = std::is_arithmetic_v<T> || caf::allowed_unsafe_message_type<T>::value || requires {
  caf::type_id<T>::value;
} || detail::is_of_caf<T>();

/// Registers all types that this program declares with BULWARK_MESSAGES. add_actors_messages() calls it.
/// Throws std::invalid_argument if the ids of two namespaces overlap.
void add_declared_messages(caf::actor_system_config& config);

namespace detail {

/// Numbers types by their positions, like a type id block of CAF.
template <caf::type_id_t First, class... Types>
struct message_block {
  static constexpr caf::type_id_t begin = caf::first_custom_type_id + First;
  static constexpr caf::type_id_t end = begin + sizeof...(Types);

  template <class T>
  static constexpr bool has = (std::is_same_v<T, Types> || ...);
  template <caf::type_id_t Id>
  static constexpr bool has_id = Id >= begin&& Id < end;
  /// Only structs need a generated `inspect`. Other types, such as lists, only need an id.
  template <class T>
  static constexpr bool describes = has<T>&& std::is_aggregate_v<T> && !equal_parts<T>::value;
  template <caf::type_id_t Id>
  using type_of = std::tuple_element_t<Id - begin, std::tuple<Types...>>;

  template <class T>
  static consteval caf::type_id_t id_of() {
    static_assert((0 + ... + std::is_same_v<T, Types>) == 1, "BULWARK_MESSAGES names this type twice");
    caf::type_id_t id = begin;
    for (const bool matches : {std::is_same_v<T, Types>...}) {
      if (matches) break;
      ++id;
    }
    return id;
  }
};

struct declared_block {
  std::string_view name;
  caf::type_id_t begin = 0;
  caf::type_id_t end = 0;
  void (*add)(caf::actor_system_config&) = nullptr;
};

/// Records a block during static initialization. Always returns true.
bool note_block(const declared_block& block);

/// Returns an error message if the two blocks share an id, and otherwise an empty string.
[[nodiscard]] std::string find_overlap(const declared_block& block, const declared_block& other);

template <class Block>
bool declare_block(std::string_view name) {
  return note_block({name, Block::begin, Block::end, &add_messages<Block>});
}

template <class Field>
consteval bool is_writable();

template <class... Types>
consteval bool has_writable_alternatives(std::variant<Types...>*) {
  return ((std::is_same_v<Types, std::monostate> || is_writable<Types>()) && ...);
}

/// CAF's own types and types with an `inspect` are assumed to be serializable.
template <class Field>
consteval bool is_writable() {
  using type = std::remove_const_t<Field>;
  constexpr char kind = kind_of<form_teller, type>();
  if constexpr (is_variant<type>)
    return has_writable_alternatives(static_cast<type*>(nullptr));
  else if constexpr (kind == '[')
    return is_writable<typename type::value_type>();
  else if constexpr (kind == '{')
    return is_writable<std::remove_cvref_t<decltype(std::declval<type&>()[0])>>();
  else if constexpr (kind == '<')
    return []<std::size_t... Index>(std::index_sequence<Index...>) {
      return (is_writable<std::tuple_element_t<Index, type>>() && ...);
    }
  (std::make_index_sequence<std::tuple_size_v<type>>{});
  else return kind != 'x' || is_of_caf<type>() || is_written_by_itself<type>;
}

/// The template parameters make the compiler name both types above the error message.
template <class Struct, class Field>
struct check_field {
  static constexpr bool value = is_writable<Field>();
  static_assert(value,
                "a field of this type cannot be read and written: name a struct in BULWARK_MESSAGES or "
                "BULWARK_FIELDS; pointers are not supported");
};

template <class Inspector, class T>
inspect_result<Inspector> inspect_plain(Inspector& f, T& x) {
  if constexpr (std::is_same_v<Inspector, form_teller>) f.schema.name_fields(&field_names<T>::of);
  return with_fields(x, [&]<class... Fields>(Fields&... fields) -> inspect_result<Inspector> {
    if constexpr (std::conjunction_v<check_field<T, Fields>...>)
      return inspect_fields<field_names<T>>(f, x, ended_name_of_type<T>.data(), fields...);
    else
      return inspect_result<Inspector>();
  });
}

}  // namespace detail

}  // namespace bulwark
