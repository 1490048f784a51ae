// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/object_schema.hpp"

/// Writes and reads whole values of an application's types, in the layout of this or another release.
namespace bulwark {

/// Appends `value` with only the fields of `form`, or with all fields if `form` is null. Returns false if its
/// `inspect` fails, or if it contains a list of 2^32 or more elements. `system` is needed for values that
/// contain actors or messages.
/// @pre covers(form_of<T>()->root(), *form)
template <class T>
[[nodiscard]] bool write_as(std::string& out, const T& value, const form_part* form,
                            caf::actor_system* system = nullptr) {
  if (form && form->text == form_of<T>()->text()) form = nullptr;
  return detail::form_writer{out, system}.follow(const_cast<T&>(value), form);
}

enum class reading {
  failed,  ///< The value is left in an unspecified state.
  whole,
  with_losses,  ///< Fields that this program does not know had non-default values.
};

/// Reads a value that was written with `form`, or with this program's form if `form` is null. Fields that are
/// missing from the input keep their values.
template <class T>
reading read_as(std::string_view in, T& value, const form_part* form, caf::actor_system* system = nullptr) {
  if (form && form->text == form_of<T>()->text()) form = nullptr;
  detail::form_reader reader{in, system};
  if (!reader.follow(value, form) || !reader.is_over()) return reading::failed;
  return reader.loses() ? reading::with_losses : reading::whole;
}

/// Reads bytes whose form was not recorded. It tries this program's form, and then the forms from before
/// fields were appended. Returns false if none matches.
template <class T>
bool read_unmarked(std::string_view in, T& value, caf::actor_system* system = nullptr) {
  const auto read_with = [&](const form_part* form) {
    T decoded{};
    if (read_as(in, decoded, form, system) != reading::whole) return false;
    value = std::move(decoded);
    return true;
  };
  if (read_with(nullptr)) return true;
  static const auto older_forms = shorter_forms(form_of<T>()->root());
  return std::ranges::any_of(older_forms, [&](const auto& older) { return read_with(&older->root()); });
}

}  // namespace bulwark
