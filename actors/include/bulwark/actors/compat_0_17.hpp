// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// The half of compat.hpp for CAF 0.17. What both halves have is explained here.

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

#include "bulwark/actors/object_being_read.hpp"

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types

/// Declares how CAF reads and writes a type, which it must know of messages, replicated states and recovery
/// points; stands in the namespace of the type: `BULWARK_OBJECT(peer_packet, BULWARK_FIELD(peer),
/// BULWARK_FIELD(bytes))`.
///
/// A later version of a program may have more fields, behind these and with a value for those that did not
/// have them; docs/versions.md says what else that takes.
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

/// One field within BULWARK_OBJECT.
#define BULWARK_FIELD(name) x.name

/// The same for a message type without fields.
#define BULWARK_EMPTY_OBJECT(Type)                               \
  template <class Inspector>                                     \
  typename Inspector::result_type inspect(Inspector& f, Type&) { \
    return f(::caf::meta::type_name(#Type));                     \
  }

/// Makes a caf::error of each enumerator but 0. The enum takes one byte and has a type id; `name` has ten
/// letters at most. Stands in no namespace.
#define BULWARK_ERROR_CODES(Enum, name) CAF_ERROR_CODE_ENUM(Enum, name)

/// For a type id block of bulwark's own, behind it and in one source file: its types can be sent within a
/// process before anybody has added them.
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

/// The thread that brings a message or runs an actor; may be null.
using actor_host = caf::execution_unit*;
/// What `mailbox_element::content()` gives.
using message_content = caf::type_erased_tuple;
/// What `error::category()` gives.
using error_category = caf::atom_value;
/// What a default handler takes and returns.
using unknown_message = caf::message_view;
using unknown_result = caf::result<caf::message>;
/// One message of a caf::typed_actor.
template <class Reply, class... Words>
using replies_with = typename caf::replies_to<Words...>::template with<Reply>;

/// Lets the types of a type id block travel between nodes; call it before the actor system is made.
template <class Block>
void add_messages(caf::actor_system_config& config) {
  config.add_message_types<Block>();
  detail::add_message_schemas<Block>();
}

/// Sets one of CAF's options, such as "scheduler.max-threads".
template <class Value>
void set_option(caf::actor_system_config& config, const std::string& name, Value value) {
  config.set(name, std::move(value));
}

/// The state of a caf::stateful_actor.
template <class Actor>
auto& state_of(Actor* self) {
  return self->state;
}

/// Sends in the name of `sender`.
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

/// An error with just this context.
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

/// The token tells nearly all other messages apart, at the cost of one look.
[[nodiscard]] inline bool is_exit(const message_content& content) {
  return content.type_token() == caf::make_type_token<caf::exit_msg>() &&
         content.match_elements<caf::exit_msg>();
}

namespace detail {

/// What CAF's own functions take a pointer to in the place of an actor_host.
using host_of_caf = caf::execution_unit;
/// The type of one part of a message.
using part_type = caf::rtti_pair;

// -- actors -----------------------------------------------------------------------------------------------

/// What service_actor builds on: enqueue(), consume(), cleanup() and resume() can be overridden. An actor
/// ends by on_exit() and then cleanup(), which closes the mailbox and then tells those who watch.
class mailbox_actor : public caf::event_based_actor {
 protected:
  using caf::event_based_actor::event_based_actor;

  /// What waits and is wanted, the urgent ones first. `for_good`: none that come later will be handled.
  [[nodiscard]] std::vector<caf::mailbox_element_ptr> take_mail(
      bool (*is_wanted)(const caf::mailbox_element&), bool for_good);
};

/// What proxy_actor builds on.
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

/// The first field must be there; those that are missing at the end keep their values.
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

/// What `inspect` returns, and how the name of a type is held.
template <class Inspector>
using inspect_result = typename Inspector::result_type;
using type_name_text = const char*;

/// The body of an `inspect` for these fields of `x`, as BULWARK_OBJECT writes it. `Names::of(n)` is the name
/// of the nth.
template <class Names, class Inspector, class T, class... Fields>
inspect_result<Inspector> inspect_fields(Inspector& f, T&, type_name_text name, Fields&... all) {
  if constexpr (std::is_same_v<Inspector, caf::deserializer> && sizeof...(all) > 0)
    return read_fields(f, all...);
  else
    return f(caf::meta::type_name(name), all...);
}

/// What CAF expects of whoever is given to an `inspect`. `bool Self::take(x)` gets one field after the other.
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
  /// False if its `inspect` or take() has failed.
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

/// It tells CAF how it is written by other means than `inspect`.
template <class T>
inline constexpr bool is_written_by_itself = caf::detail::has_serialize<T>::value;

/// For what only CAF knows the bytes of. `system` may be null unless it holds actors or messages.
template <class T>
bool append_by_caf(caf::actor_system* system, std::string& out, T& what) {
  std::vector<char> bytes;
  caf::binary_serializer sink{system ? system->dummy_execution_unit() : nullptr, bytes};
  if (sink(what)) return false;
  out.append(bytes.data(), bytes.size());
  return true;
}
template <class T>
bool take_by_caf(caf::actor_system* system, std::string_view& in, T& what) {
  caf::binary_deserializer source{system ? system->dummy_execution_unit() : nullptr, in.data(), in.size()};
  if (source(what)) return false;
  in.remove_prefix(in.size() - source.remaining());
  return true;
}

}  // namespace detail

}  // namespace bulwark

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
