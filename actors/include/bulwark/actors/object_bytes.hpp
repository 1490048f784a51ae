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

/// Appends `what`, like a program that knows the fields of `as` and no others; null: like this one. False if
/// its `inspect` fails, or a list in it is longer than 2^32. `system` is for actors and messages within it.
/// @pre covers(form_of<T>()->root(), *as)
template <class T>
[[nodiscard]] bool write_as(std::string& out, const T& what, const form_part* as,
                            caf::actor_system* system = nullptr) {
  if (as && as->text == form_of<T>()->text()) as = nullptr;
  return detail::form_writer{out, system}.follow(const_cast<T&>(what), as);
}

enum class reading {
  failed,  ///< `what` may be anything now
  whole,
  with_losses,  ///< it had fields that this program does not know, and they did not have their defaults
};

/// Reads what a program wrote that knew the fields of `as`; null: this one. What they lack, `what` keeps.
template <class T>
reading read_as(std::string_view in, T& what, const form_part* as, caf::actor_system* system = nullptr) {
  if (as && as->text == form_of<T>()->text()) as = nullptr;
  detail::form_reader reader{in, system};
  if (!reader.follow(what, as) || !reader.is_over()) return reading::failed;
  return reader.loses() ? reading::with_losses : reading::whole;
}

/// Reads bytes whose form was not written down: those of this program, or of one before fields were added.
/// False if they are neither.
template <class T>
bool read_unmarked(std::string_view in, T& what, caf::actor_system* system = nullptr) {
  const auto read_by = [&](const form_part* as) {
    T read{};
    if (read_as(in, read, as, system) != reading::whole) return false;
    what = std::move(read);
    return true;
  };
  if (read_by(nullptr)) return true;
  static const auto all_shorter = shorter_forms(form_of<T>()->root());
  return std::ranges::any_of(all_shorter, [&](const auto& shorter) { return read_by(&shorter->root()); });
}

}  // namespace bulwark
