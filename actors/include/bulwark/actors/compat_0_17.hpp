// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// This is the implementation of compat.hpp for CAF 0.17. It also documents the names shared with CAF 1.

#include <caf/actor_system_config.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/error.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/make_message.hpp>
#include <caf/meta/type_name.hpp>
#include <caf/monitorable_actor.hpp>
#include <caf/pec.hpp>
#include <caf/replies_to.hpp>
#include <caf/rtti_pair.hpp>
#include <caf/send.hpp>
#include <caf/type_id.hpp>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "bulwark/actors/compat_0_17_values.hpp"
#include "bulwark/actors/core/sum_types.hpp"
#include "bulwark/actors/object_being_read.hpp"

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types

/// Declares how CAF serializes a type. Messages, replicated states and recovery points need that. Use it in
/// the namespace of the type:
/// `BULWARK_OBJECT(peer_packet, BULWARK_FIELD(peer), BULWARK_FIELD(bytes))`.
///
/// A later release of a program may append fields that have default values. See docs/versions.md for the
/// other rules.
#define BULWARK_OBJECT(Type, ...)                                              \
  template <class Inspector>                                                   \
  typename Inspector::result_type inspect(Inspector& f, Type& x) {             \
    if constexpr (::std::is_same_v<Inspector, ::bulwark::detail::form_teller>) \
      f.schema.name_fields(#__VA_ARGS__);                                      \
    if constexpr (::std::is_same_v<Inspector, ::caf::deserializer>)            \
      return ::bulwark::detail::read_fields(f, __VA_ARGS__);                   \
    else                                                                       \
      return f(::caf::meta::type_name(#Type), __VA_ARGS__);                    \
  }

/// Names one field within BULWARK_OBJECT.
#define BULWARK_FIELD(name) x.name

/// Replaces BULWARK_OBJECT for a message type without fields.
#define BULWARK_EMPTY_OBJECT(Type)                               \
  template <class Inspector>                                     \
  typename Inspector::result_type inspect(Inspector& f, Type&) { \
    return f(::caf::meta::type_name(#Type));                     \
  }

/// Makes each enumerator except 0 convertible to a caf::error. The enum must be one byte wide and have a type
/// id. `name` has at most ten letters. Use the macro in the global namespace.
#define BULWARK_ERROR_CODES(Enum, name) CAF_ERROR_CODE_ENUM(Enum, name)

/// These macros let the types of one of bulwark's own type id blocks be sent within a process before they are
/// registered. Put the first after the block, and the second in one source file.
#define BULWARK_DECLARE_BLOCK(name)
#define BULWARK_DEFINE_BLOCK(name)

// NOLINTEND(bugprone-macro-parentheses)

namespace bulwark {

namespace detail {
class form_teller;
/// See message_schemas.hpp.
template <class Block>
void add_message_schemas();
}  // namespace detail

/// The execution context that delivers a message or runs an actor. It may be null.
using actor_host = caf::execution_unit*;
/// The result type of `mailbox_element::content()`.
using message_content = caf::type_erased_tuple;
/// The result type of `error::category()`.
using error_category = caf::atom_value;
/// The parameter and result types of a default handler.
using unknown_message = caf::message_view;
using unknown_result = caf::result<caf::message>;
/// The signature of one message of a caf::typed_actor.
template <class Reply, class... Arguments>
using replies_with = typename caf::replies_to<Arguments...>::template with<Reply>;

/// Registers a type id block, so that its types can be sent between nodes. Call it before the actor system is
/// created.
template <class Block>
void add_messages(caf::actor_system_config& config) {
  [&config]<std::size_t... Index>(std::index_sequence<Index...>) {
    (detail::add_message_type<Block::begin + Index>(config), ...);
  }
  (std::make_index_sequence<Block::end - Block::begin>{});
  detail::add_message_schemas<Block>();
}

/// Sets one of CAF's options, such as "scheduler.max-threads".
template <class Value>
void set_option(caf::actor_system_config& config, const std::string& name, Value value) {
  config.set(name, std::move(value));
}

/// Returns the state of a caf::stateful_actor.
template <class Actor>
auto& state_of(Actor* self) {
  return self->state;
}

/// Sends a message on behalf of `sender`.
template <class... Values>
void send_from(const caf::actor& sender, const caf::actor& receiver, Values&&... values) {
  caf::send_as(sender, receiver, std::forward<Values>(values)...);
}

template <class Enum>
inline constexpr error_category category_of = caf::detail::error_factory<Enum>::category;
template <>
inline constexpr error_category category_of<caf::sec> = caf::atom("system");
template <>
inline constexpr error_category category_of<caf::exit_reason> = caf::atom("exit");
template <>
inline constexpr error_category category_of<caf::pec> = caf::atom("parser");

/// Creates an error with exactly this context.
template <class Enum>
[[nodiscard]] caf::error error_with(Enum code, caf::message context) {
  return {static_cast<std::uint8_t>(code), category_of<Enum>, std::move(context)};
}

[[nodiscard]] inline caf::message copy_content(const caf::mailbox_element& element) {
  return element.copy_content_to_message();
}
[[nodiscard]] inline caf::message take_content(caf::mailbox_element& element) {
  return element.move_content_to_message();
}

/// The type token rules out nearly all other messages with a single comparison.
[[nodiscard]] inline bool is_exit(const message_content& content) {
  return content.type_token() == caf::make_type_token<caf::exit_msg>() &&
         content.match_elements<caf::exit_msg>();
}

namespace detail {

/// The CAF class that an actor_host points to.
using host_of_caf = caf::execution_unit;
/// The type of one part of a message.
using part_type = caf::rtti_pair;

// -- actors -----------------------------------------------------------------------------------------------

/// The base class of service_actor. Subclasses can override enqueue(), consume(), cleanup() and resume(). An
/// exiting actor runs on_exit() and then cleanup(), which closes the mailbox before it notifies monitors.
class mailbox_actor : public caf::event_based_actor {
 protected:
  using caf::event_based_actor::event_based_actor;

  /// Removes and returns the queued messages that match `is_wanted`, urgent messages first. If `is_final` is
  /// set, no message that arrives later will be handled.
  [[nodiscard]] std::vector<caf::mailbox_element_ptr> take_mail(
      bool (*is_wanted)(const caf::mailbox_element&), bool is_final);
};

/// The base class of proxy_actor.
class actor_without_mailbox : public caf::monitorable_actor {
 public:
  void on_destroy() final {
    on_unreachable();
    caf::monitorable_actor::on_destroy();
  }

 protected:
  explicit actor_without_mailbox(caf::actor_config& config) : caf::monitorable_actor{config} {}

  virtual void on_unreachable() = 0;
};

// -- objects ----------------------------------------------------------------------------------------------

/// The first field is required. Fields that are missing at the end keep their values.
template <class Source, class First, class... Others>
caf::error read_fields(Source& in, First& first, Others&... others) {
  const object_being_read object;
  const auto* bytes = object.is_outermost() ? dynamic_cast<const caf::binary_deserializer*>(&in) : nullptr;
  auto problem = in(first);
  [[maybe_unused]] const auto read = [&](auto& field) {
    return !problem && !(bytes && bytes->remaining() == 0) && !(problem = in(field));
  };
  static_cast<void>((read(others) && ...));
  return problem;
}

/// The result type of `inspect`, and the string type of type names.
template <class Inspector>
using inspect_result = typename Inspector::result_type;
using type_name_text = const char*;

/// Implements `inspect` for the given fields, as BULWARK_OBJECT does. `Names::of(n)` is the name of field n.
template <class Names, class Inspector, class T, class... Fields>
inspect_result<Inspector> inspect_fields(Inspector& f, T&, type_name_text name, Fields&... fields) {
  if constexpr (std::is_same_v<Inspector, caf::deserializer> && sizeof...(fields) > 0)
    return read_fields(f, fields...);
  else
    return f(caf::meta::type_name(name), fields...);
}

/// Implements the inspector interface of CAF. It calls `bool Self::take(x)` for each field in order.
template <class Self, bool Loads>
class field_visitor {
 public:
  using result_type = caf::error;
  static constexpr bool reads_state = !Loads;
  static constexpr bool writes_state = Loads;

  template <class... Fields>
  caf::error operator()(Fields&&... fields) {
    return (take_field(fields) && ...) ? caf::error{} : caf::make_error(caf::sec::runtime_error);
  }
  template <class Field>
  caf::error apply(Field& field) {
    return (*this)(field);
  }
  [[nodiscard]] caf::execution_unit* context() const { return nullptr; }

 protected:
  /// Returns false if the object's `inspect` or a call of take() fails.
  template <class T>
  bool take_fields_of(T& object) {  // NOLINT(misc-no-recursion)
    return !inspect(static_cast<Self&>(*this), object);
  }

 private:
  template <class Field>
  bool take_field(Field& field) {  // NOLINT(misc-no-recursion)
    using type = std::remove_const_t<Field>;
    if constexpr (Loads ? caf::meta::is_load_callback<type>::value : caf::meta::is_save_callback<type>::value)
      return !field.fun();
    else if constexpr (caf::meta::is_annotation<type>::value ||
                       caf::is_allowed_unsafe_message_type<type>::value)
      return true;
    else
      return static_cast<Self*>(this)->take(const_cast<type&>(field));
  }
};

/// This is true if T defines its CAF serialization by other means than `inspect`.
template <class T>
inline constexpr bool is_written_by_itself = caf::detail::has_serialize<T>::value;

/// Encodes a value that only CAF can serialize. `system` may be null unless the value contains actors or
/// messages.
template <class T>
bool append_by_caf(caf::actor_system* system, std::string& out, T& value) {
  std::vector<char> bytes;
  caf::binary_serializer sink{system ? system->dummy_execution_unit() : nullptr, bytes};
  if (sink(value)) return false;
  out.append(bytes.data(), bytes.size());
  return true;
}
template <class T>
bool take_by_caf(caf::actor_system* system, std::string_view& in, T& value) {
  caf::binary_deserializer source{system ? system->dummy_execution_unit() : nullptr, in.data(), in.size()};
  if (source(value)) return false;
  in.remove_prefix(in.size() - source.remaining());
  return true;
}

}  // namespace detail

}  // namespace bulwark

namespace bulwark::detail {
template <class Inspector>
concept inspector_of_caf =
    std::is_base_of_v<caf::serializer, Inspector> || std::is_base_of_v<caf::deserializer, Inspector> ||
    std::is_same_v<Inspector, caf::detail::stringification_inspector>;
}

// These are less specialized than an application's own `inspect` for the same types, which therefore still
// applies.
namespace caf {

template <::bulwark::detail::inspector_of_caf Inspector, class T>
requires ::bulwark::detail::is_optional<T>
typename Inspector::result_type inspect(Inspector& f, T& x) {
  bool has_value = x.has_value();
  if constexpr (Inspector::writes_state) {
    if (auto problem = f(has_value)) return problem;
    x.reset();
    return has_value ? f(x.emplace()) : error{};
  } else {
    return has_value ? f(has_value, *x) : f(has_value);
  }
}

template <::bulwark::detail::inspector_of_caf Inspector, class T>
requires ::bulwark::detail::is_variant<T>
typename Inspector::result_type inspect(Inspector& f, T& x) {
  auto index = static_cast<std::uint16_t>(x.index());
  if constexpr (Inspector::writes_state) {
    if (auto problem = f(index)) return problem;
    if (!::bulwark::detail::select_alternative(x, index)) return sec::unknown_type;
    return std::visit([&](auto& alternative) { return f(alternative); }, x);
  } else {
    return std::visit([&](auto& alternative) { return f(index, alternative); }, x);
  }
}

namespace detail {
using caf::inspect;  // The inspector that prints messages is in this namespace.
}

}  // namespace caf

// CAF instantiates four classes with dozens of virtual functions for each type that is sent. The library
// compiles them once for the types that nearly every source sends. `linkage` is `extern` or empty.
// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are a keyword and a type
#define BULWARK_DETAIL_MESSAGE_STORAGE(linkage, Type)                                   \
  linkage template class caf::detail::type_erased_value_impl<Type>;                     \
  linkage template class caf::detail::tuple_vals_impl<caf::detail::message_data, Type>; \
  linkage template class caf::detail::tuple_vals_impl<caf::type_erased_tuple, Type>;    \
  linkage template class caf::detail::tuple_vals<Type>;
// NOLINTEND(bugprone-macro-parentheses)
#define BULWARK_DETAIL_COMMON_MESSAGE_STORAGE(linkage)   \
  BULWARK_DETAIL_MESSAGE_STORAGE(linkage, bool)          \
  BULWARK_DETAIL_MESSAGE_STORAGE(linkage, int)           \
  BULWARK_DETAIL_MESSAGE_STORAGE(linkage, std::int64_t)  \
  BULWARK_DETAIL_MESSAGE_STORAGE(linkage, std::uint64_t) \
  BULWARK_DETAIL_MESSAGE_STORAGE(linkage, std::string)   \
  BULWARK_DETAIL_MESSAGE_STORAGE(linkage, caf::error)    \
  BULWARK_DETAIL_MESSAGE_STORAGE(linkage, caf::exit_msg)

BULWARK_DETAIL_COMMON_MESSAGE_STORAGE(extern)

#ifdef _GLIBCXX_ASSERTIONS
#include "bulwark/actors/compat_0_17_spawn.hpp"
#endif
