// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// This header gives CAF 1 two features of CAF 0.17: enums and time points are serialized as numbers, and a
// type with CAF_ALLOW_UNSAFE_MESSAGE_TYPE needs no id.

#include <caf/all.hpp>
#include <chrono>
#include <cstddef>
#include <string_view>
#include <type_traits>
#include <utility>

#include "bulwark/actors/core/name_of_type.hpp"
#include "bulwark/actors/core/sum_types.hpp"

namespace bulwark::detail {

/// Registers CAF's own types on the first call. Always returns true.
bool learn_types_of_caf();
inline const bool knows_types_of_caf = learn_types_of_caf();

/// Grows CAF's type table. Call it before adding a block whose ids reach up to `end`.
void make_room_for_types(caf::type_id_t end);
void name_category(caf::type_id_t category, std::string_view name);

/// See BULWARK_ERROR_CODES.
template <class Enum>
inline constexpr std::string_view category_name{};

template <class Block>
bool learn_block() {
  static const bool done = []<std::size_t... Index>(std::index_sequence<Index...>) {
    make_room_for_types(Block::end);
    caf::init_global_meta_objects<Block>();
    (name_category(Block::begin + Index, category_name<caf::type_by_id_t<Block::begin + Index>>), ...);
    return true;
  }
  (std::make_index_sequence<Block::end - Block::begin>{});
  return done;
}

/// Assigns the type an id that is valid only in this process.
caf::type_id_t add_local_type(const caf::detail::meta_object& type);

/// Replaces the constant that CAF expects as a type id. It is evaluated at startup for each message of the
/// program.
template <class T>
struct local_type_id {
  operator caf::type_id_t() const {
    static const auto id = add_local_type(caf::detail::make_meta_object<T>(name_of_type<T>()));
    return id;
  }
};

template <class T>
concept may_have_local_id = caf::allowed_unsafe_message_type<T>::value;

template <class T>
concept has_local_id = may_have_local_id<T> && requires {
  typename caf::type_id<T>::is_local;
};

template <class T>
concept has_fixed_id = requires {
  std::integral_constant<caf::type_id_t, caf::type_id<T>::value>{};
};

template <class T>
concept enum_without_inspect = std::is_enum_v<T> && !requires(caf::binary_serializer & f, T& x) {
  inspect(f, x);
};

}  // namespace bulwark::detail

namespace caf {

template <bulwark::detail::may_have_local_id T>
struct type_id<T> {
  using is_local = void;
  static constexpr bulwark::detail::local_type_id<T> value{};
};

template <bulwark::detail::has_local_id T>
inline constexpr bulwark::detail::local_type_id<T> type_id_v<T>{};

template <bulwark::detail::may_have_local_id T>
struct type_name<T> {
  static constexpr std::string_view value = bulwark::detail::name_of_type<T>();
};

template <bulwark::detail::enum_without_inspect T>
struct inspector_access<T> : inspector_access_base<T> {
  template <class Inspector>
  static bool apply(Inspector& f, T& x) {
    using number = std::underlying_type_t<T>;
    return f.apply([&x] { return static_cast<number>(x); }, [&x](number read) { x = static_cast<T>(read); });
  }
};

/// CAF's own support for variants needs a type id for each alternative.
template <class... Types>
requires(!(bulwark::detail::has_fixed_id<Types> && ...)) struct inspector_access<std::variant<Types...>>
    : inspector_access_base<std::variant<Types...>> {
  template <class Inspector>
  static bool apply(Inspector& f, std::variant<Types...>& x) {
    auto index = static_cast<std::uint16_t>(x.index());
    if (!f.begin_tuple(2) || !f.apply(index)) return false;
    if (Inspector::is_loading && !bulwark::detail::select_alternative(x, index)) return false;
    return std::visit([&](auto& alternative) { return f.apply(alternative); }, x) && f.end_tuple();
  }
};

template <class Duration>
struct inspector_access<std::chrono::time_point<std::chrono::steady_clock, Duration>>
    : inspector_access_base<std::chrono::time_point<std::chrono::steady_clock, Duration>> {
  template <class Inspector>
  static bool apply(Inspector& f, std::chrono::time_point<std::chrono::steady_clock, Duration>& x) {
    return f.apply(
        [&x] { return x.time_since_epoch(); },
        [&x](Duration read) { x = std::chrono::time_point<std::chrono::steady_clock, Duration>{read}; });
  }
};

}  // namespace caf
