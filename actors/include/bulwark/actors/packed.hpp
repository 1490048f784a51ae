// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/expected.hpp>
#include <functional>
#include <stdexcept>
#include <string>

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/known_schemas.hpp"
#include "bulwark/actors/later.hpp"
#include "bulwark/actors/object_bytes.hpp"
#include "bulwark/actors/shared_function.hpp"

namespace bulwark {

BULWARK_FIELDS(packed)

/// Throws std::length_error if the value cannot be serialized.
template <class T>
[[nodiscard]] packed pack(const T& value) {
  static_assert(has_form<T>, "this type cannot be stored: name it in BULWARK_MESSAGES or BULWARK_FIELDS");
  packed result;
  if constexpr (has_form<T>) {
    static const auto schema = learn_schema(form_of<T>()->schema());
    result.form = schema->text();
    result.schema = schema->fingerprint();
    if (!write_as(result.bytes, value, nullptr)) throw std::length_error{"the value cannot be serialized"};
  }
  return result;
}

/// Says what unpack() does if a field that this program does not know differs from its default.
enum class unknown_fields { refuse, ignore };

/// Fields that the value lacks get their defaults. Throws schema_error, which is a std::runtime_error.
template <class T>
[[nodiscard]] T unpack(const packed& value, unknown_fields policy = unknown_fields::refuse) {
  T result{};
  if constexpr (has_form<T>) {
    const auto& own = *form_of<T>();
    form_ptr written;
    if (value.schema != own.fingerprint() || value.form != own.text()) {
      written = schema_of(value);
      require_compatible(written, own);
    }
    detail::form_reader in{value.bytes, nullptr};
    const auto refuse = [](const std::string& cause) {
      throw schema_error{"this program cannot read the stored " + std::string{detail::name_of_type<T>()} +
                         ": " + cause};
    };
    if (!in.follow(result, value.form == own.text() ? nullptr : &written->root()) || !in.is_over())
      refuse(in.problem());
    if (in.loses() && policy == unknown_fields::refuse) refuse("a newer release has set " + in.lost_field());
  }
  return result;
}

namespace detail {

/// Works like pack(), but also accepts the empty answer `done`.
template <class T>
packed pack_result(const T& value) {
  if constexpr (std::is_same_v<T, done>)
    return {};
  else
    return pack(value);
}

template <class T>
T unpack_result(const packed& value) {
  if constexpr (std::is_same_v<T, done>)
    return {};
  else
    return unpack<T>(value, unknown_fields::ignore);
}

/// Works like unpack_result(), but returns an error instead of throwing.
template <class T>
caf::expected<T> read_result(const packed& value) try {
  return unpack_result<T>(value);
} catch (const std::runtime_error& problem) {
  return caf::make_error(caf::sec::unexpected_response, std::string{problem.what()});
}

template <class T>
untyped_task packing_step(void* value) {
  return later<packed>{pack_result(*static_cast<const T*>(value))}.untyped();
}

template <class T>
untyped_task unpacking_step(void* value) {
  return later<T>{read_result<T>(*static_cast<const packed*>(value))}.untyped();
}

template <class Result>
later<Result> with_result_type(const later<packed>& future) {
  return {yielding_its_type{}, future.untyped().then(unpacking_step<Result>)};
}

/// Returns a function that calls `function`, and serializes the value of its task with a packing_step().
template <class... Parameters>
std::function<later<packed>(Parameters...)> with_packed_result(
    const shared_function<untyped_task(Parameters...)>& function, untyped_task::conversion pack_value);

// The static analyzer of clang reports a leak wherever this result becomes a field of an aggregate.
#ifndef __clang_analyzer__
template <class... Parameters>
std::function<later<packed>(Parameters...)> with_packed_result(
    const shared_function<untyped_task(Parameters...)>& function, untyped_task::conversion pack_value) {
  return [function, pack_value](Parameters... arguments) {
    return later<packed>{yielding_its_type{}, function(arguments...).then(pack_value)};
  };
}
#endif

}  // namespace detail

}  // namespace bulwark
