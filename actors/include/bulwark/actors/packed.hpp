// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/expected.hpp>
#include <stdexcept>
#include <string>

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/later.hpp"
#include "bulwark/actors/object_bytes.hpp"

namespace bulwark {

BULWARK_FIELDS(packed)

/// Throws std::length_error if it cannot be written.
template <class T>
[[nodiscard]] packed pack(const T& what) {
  static_assert(has_form<T>, "this type cannot be kept: name it in BULWARK_MESSAGES or BULWARK_FIELDS");
  packed made;
  if constexpr (has_form<T>) {
    made.form = form_of<T>()->text();
    if (!write_as(made.bytes, what, nullptr)) throw std::length_error{"a value that cannot be written"};
  }
  return made;
}

/// Fields that it lacks keep the values of a new T. Throws std::runtime_error if it is of another type, or
/// has something in fields that this program does not know.
template <class T>
[[nodiscard]] T unpack(const packed& what) {
  T made{};
  if constexpr (has_form<T>) {
    const auto as = what.form == form_of<T>()->text() ? form_of<T>() : object_form::parse(what.form);
    if (!as || read_as(what.bytes, made, &as->root()) != reading::whole)
      throw std::runtime_error{"this program cannot read the " + std::string{detail::name_of_type<T>()} +
                               " that was kept: it was written by one with other fields"};
  }
  return made;
}

namespace detail {

/// The same for an answer, which may be empty.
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
    return unpack<T>(value);
}

/// With an error in place of the exception.
template <class T>
caf::expected<T> read_result(const packed& got) try {
  return unpack_result<T>(got);
} catch (const std::runtime_error& problem) {
  return caf::make_error(caf::sec::unexpected_response, std::string{problem.what()});
}

}  // namespace detail

}  // namespace bulwark
