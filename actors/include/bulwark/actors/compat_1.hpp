// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// This is the implementation of compat.hpp for CAF 1. The shared names are documented in compat_0_17.hpp.

#include <caf/actor_registry.hpp>
#include <caf/all.hpp>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "bulwark/actors/compat_1_custom_encoding.hpp"
#include "bulwark/actors/compat_1_types.hpp"
#include "bulwark/actors/object_being_read.hpp"

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types

#define BULWARK_OBJECT(Type, ...)                                              \
  template <class Inspector>                                                   \
  bool inspect(Inspector& f, Type& x) {                                        \
    if constexpr (::std::is_same_v<Inspector, ::bulwark::detail::form_teller>) \
      f.schema.name_fields(#__VA_ARGS__);                                      \
    if constexpr (::std::is_same_v<Inspector, ::caf::binary_deserializer>)     \
      return ::bulwark::detail::read_fields(f, __VA_ARGS__);                   \
    else                                                                       \
      return f.object(x).pretty_name(#Type).fields(__VA_ARGS__);               \
  }

#define BULWARK_FIELD(name) f.field(#name, x.name)

#define BULWARK_EMPTY_OBJECT(Type)                  \
  template <class Inspector>                        \
  bool inspect(Inspector& f, Type& x) {             \
    return f.object(x).pretty_name(#Type).fields(); \
  }

#define BULWARK_ERROR_CODES(Enum, name) \
  CAF_ERROR_CODE_ENUM(Enum)             \
  template <>                           \
  inline constexpr std::string_view bulwark::detail::category_name<Enum> = name;

#define BULWARK_DECLARE_BLOCK(name)                \
  namespace bulwark::detail {                      \
  bool learn_##name();                             \
  inline const bool knows_##name = learn_##name(); \
  }
#define BULWARK_DEFINE_BLOCK(name) \
  bool bulwark::detail::learn_##name() { return learn_block<::caf::id_block::name>(); }

// NOLINTEND(bugprone-macro-parentheses)

namespace bulwark {

namespace detail {
class form_teller;
/// See message_schemas.hpp.
template <class Block>
void add_message_schemas();
}  // namespace detail

/// This is a distinct class, so that an enqueue() that takes it is a separate overload and can return void.
class actor_host {
 public:
  actor_host(caf::scheduler* scheduler) noexcept : scheduler_{scheduler} {}
  operator caf::scheduler*() const noexcept { return scheduler_; }

 private:
  caf::scheduler* scheduler_;
};

using message_content = caf::message;
using error_category = caf::type_id_t;
using unknown_message = caf::message;
using unknown_result = caf::skippable_result;
template <class Reply, class... Arguments>
using replies_with = caf::result<Reply>(Arguments...);

/// CAF 1 registers types for the whole process, and requires that even for types that are only sent locally.
template <class Block>
void add_messages(caf::actor_system_config&) {
  detail::learn_block<Block>();
  detail::add_message_schemas<Block>();
}

template <class Value>
void set_option(caf::actor_system_config& config, const std::string& name, Value value) {
  caf::put(config.content, "caf." + name, std::move(value));
}

template <class Actor>
auto& state_of(Actor* self) {
  return self->state();
}

template <class... Values>
void send_from(const caf::actor& sender, const caf::actor& receiver, Values&&... values) {
  caf::detail::send_as(sender, receiver, std::forward<Values>(values)...);
}

template <class Enum>
inline constexpr error_category category_of = caf::type_id_v<Enum>;

template <class Enum>
[[nodiscard]] caf::error error_with(Enum code, caf::message context) {
  return {code, std::move(context)};
}

[[nodiscard]] inline caf::message copy_content(const caf::mailbox_element& element) {
  return element.payload;
}
[[nodiscard]] inline caf::message take_content(caf::mailbox_element& element) {
  return std::move(element.payload);
}

[[nodiscard]] inline bool is_exit(const message_content& content) {
  return content.match_elements<caf::exit_msg>();
}

namespace detail {

using host_of_caf = caf::scheduler;
using part_type = caf::type_id_t;

/// CAF 1 generates little code for a message, so no type needs a kind of message of its own.
template <class T>
concept plain_message = false;

template <class T>
[[nodiscard]] caf::message message_from(T& value) {
  return caf::make_message(std::move(value));
}

/// has_virtual_time() recognizes the actor system of a test by this clock type.
class virtual_clock : public caf::actor_clock {};

// -- actors -----------------------------------------------------------------------------------------------

/// CAF 1 offers no way to override how a message is consumed, and it notifies monitors before on_exit(). This
/// class therefore runs its own message loop.
class mailbox_actor : public caf::event_based_actor {
 public:
  virtual void enqueue(caf::mailbox_element_ptr element, actor_host host);
  virtual resume_result resume(actor_host host, std::size_t throughput);
  virtual caf::invoke_message_result consume(caf::mailbox_element& element);
  virtual bool cleanup(caf::error&& reason, actor_host host);

  bool enqueue(caf::mailbox_element_ptr element, caf::scheduler* host) final;
  resume_result resume(caf::scheduler* host, std::size_t throughput) final;
  void on_cleanup(const caf::error& reason) final;

 protected:
  explicit mailbox_actor(caf::actor_config& config);

  void on_unreachable() final;

  [[nodiscard]] std::vector<caf::mailbox_element_ptr> take_mail(
      bool (*is_wanted)(const caf::mailbox_element&), bool is_final);

 private:
  void begin();
  /// Returns false if the message was dropped or skipped.
  bool handle(caf::mailbox_element_ptr& element);
  void requeue_skipped();
  bool exit_if_done();
  void exit_once();

  std::vector<caf::mailbox_element_ptr> skipped_;
  bool has_exited_ = false;
};

class actor_without_mailbox : public caf::abstract_actor {
 public:
  virtual void enqueue(caf::mailbox_element_ptr element, actor_host host) = 0;

  bool enqueue(caf::mailbox_element_ptr element, caf::scheduler* host) final {
    enqueue(std::move(element), actor_host{host});
    return true;
  }
  const char* name() const override { return "bulwark.proxy"; }
  void setup_metrics() {}

 protected:
  explicit actor_without_mailbox(caf::actor_config& config) : caf::abstract_actor{config} {}

 private:
  void force_close_mailbox() final {}
};

// -- objects ----------------------------------------------------------------------------------------------

template <class First, class... Others>
bool read_fields(caf::binary_deserializer& in, First first, Others... others) {
  const object_being_read object;
  [[maybe_unused]] const auto is_at_end = [&] { return object.is_outermost() && in.remaining() == 0; };
  return first(in) && ((is_at_end() || others(in)) && ...);
}

template <class Inspector>
using inspect_result = bool;
using type_name_text = std::string_view;

template <class Names, class Inspector, class T, class... Fields>
bool inspect_fields(Inspector& f, T& x, type_name_text name, Fields&... fields) {
  return [&]<std::size_t... Index>(std::index_sequence<Index...>) {
    if constexpr (std::is_same_v<Inspector, caf::binary_deserializer> && sizeof...(fields) > 0)
      return read_fields(f, f.field(Names::of(Index), fields)...);
    else
      return f.object(x).pretty_name(name).fields(f.field(Names::of(Index), fields)...);
  }
  (std::index_sequence_for<Fields...>{});
}

/// Supports this subset of the inspector interface of CAF 1: object(), pretty_name(), on_load(), on_save(),
/// fields(), value(), errors, and field() and apply() with a member or with a getter and a setter.
template <class Self, bool Loads>
class field_visitor : public custom_encoding_calls<Self> {
  template <class Callback>
  struct object_builder {
    field_visitor& visitor;
    Callback callback;

    object_builder&& pretty_name(std::string_view) && { return std::move(*this); }
    template <class Function>
    auto on_load(Function function) && {
      return with_callback<Loads>(std::move(function));
    }
    template <class Function>
    auto on_save(Function function) && {
      return with_callback<!Loads>(std::move(function));
    }
    template <bool Applies, class Function>
    auto with_callback([[maybe_unused]] Function function) {
      if constexpr (Applies)
        return object_builder<Function>{visitor, std::move(function)};
      else
        return *this;
    }
    template <class... Fields>
    bool fields(Fields... members) {  // NOLINT(misc-no-recursion)
      return (members(visitor) && ...) && succeeds(callback);
    }
  };

  /// Every field is written, so a fallback is never needed. Invariants are not checked.
  template <class Visit>
  struct field_builder : Visit {
    template <class Value>
    field_builder fallback(const Value&) const {
      return *this;
    }
    template <class Predicate>
    field_builder invariant(const Predicate&) const {
      return *this;
    }
  };
  template <class Visit>
  static field_builder<Visit> make_field(Visit visit) {
    return {std::move(visit)};
  }

 public:
  static constexpr bool is_loading = Loads;
  static constexpr bool has_human_readable_format() { return false; }

  template <class T>
  auto object(T&) {
    return object_builder<bool (*)()>{*this, [] { return true; }};
  }
  template <class T>
  static auto field(std::string_view, T& member) {
    // NOLINTNEXTLINE(misc-no-recursion)
    return make_field([&member](field_visitor& visitor) { return visitor.apply(member); });
  }
  template <class Get, class Set>
  static auto field(std::string_view, Get get, Set set) {
    return make_field([get, set](field_visitor& visitor) { return visitor.apply(get, set); });
  }
  auto virtual_object(std::string_view) { return object(*this); }
  /// An optional field that is given by functions.
  static auto field(std::string_view, auto&&, auto&&, auto&&, auto&&) {
    return make_field([](field_visitor& visitor) { return visitor.visit_mark(); });
  }
  template <class T>
  bool value(T&& content) {
    if constexpr (
        requires { content.subspan(0); } || requires { content.remove_prefix(0); })
      return this->visit_mark();
    else
      return apply(content);
  }
  static void set_error(const caf::error&) {}
  template <class... Arguments>
  static void emplace_error(const Arguments&...) {}
  template <class T>
  bool apply(T& member) {  // NOLINT(misc-no-recursion)
    if constexpr (caf::is_allowed_unsafe_message_type_v<std::remove_const_t<T>>)
      return true;
    else
      return static_cast<Self*>(this)->take(const_cast<std::remove_const_t<T>&>(member));
  }
  template <class T>
  bool apply(const T&& temporary) {
    return apply(temporary);
  }
  template <class Get, class Set>
  bool apply(Get get, Set set) {
    auto copy = get();
    return apply(copy) && (!Loads || succeeds([&] { return set(std::move(copy)); }));
  }

 protected:
  template <class T>
  bool take_fields_of(T& object) {  // NOLINT(misc-no-recursion)
    return inspect(static_cast<Self&>(*this), object);
  }

 private:
  /// Calls the function. It has succeeded if it returns void, true or an empty error.
  template <class Function>
  static bool succeeds(Function&& call) {
    if constexpr (std::is_void_v<decltype(call())>) {
      call();
      return true;
    } else if constexpr (std::is_same_v<decltype(call()), bool>) {
      return call();
    } else {
      return !call();
    }
  }
};

template <class T>
inline constexpr bool is_written_by_itself = caf::detail::is_complete<caf::inspector_access<T>>;

template <class T>
bool append_by_caf(caf::actor_system*, std::string& out, T& value) {
  caf::byte_buffer bytes;
  if (!caf::binary_serializer{bytes}.apply(value)) return false;
  out.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  return true;
}
template <class T>
bool take_by_caf(caf::actor_system* system, std::string_view& in, T& value) {
  auto source = system ? caf::binary_deserializer{*system, in.data(), in.size()}
                       : caf::binary_deserializer{in.data(), in.size()};
  if (!source.apply(value)) return false;
  in.remove_prefix(in.size() - source.remaining());
  return true;
}

}  // namespace detail

}  // namespace bulwark
