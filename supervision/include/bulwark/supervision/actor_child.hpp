// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_system.hpp>
#include <caf/behavior.hpp>
#include <functional>
#include <memory>
#include <ranges>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "bulwark/actors/compat.hpp"
#include "bulwark/supervision/supervisor.hpp"

namespace bulwark {

struct actor_child_options {
  /// Its handlers wait for databases, files or time. Each incarnation gets a thread of its own, so that no
  /// other actor waits for it even for a moment. In virtual time it runs like any other actor.
  bool blocking = false;
};

namespace detail {

/// Owns a text and a view of it, so that a parameter can also be a reference to that view.
class kept_text {
 public:
  explicit kept_text(std::string_view text) : text_{text} {}
  template <class Text>
  explicit kept_text(std::reference_wrapper<Text> text) : text_{text.get()} {}
  kept_text(const kept_text& other) : text_{other.text_} {}
  kept_text& operator=(const kept_text&) = delete;

  operator const std::string_view&() const { return view_; }

 private:
  std::string text_;
  std::string_view view_ = text_;
};

/// The type in which a child keeps the argument for a parameter of its behaviour.
template <class Parameter>
using kept_argument = std::conditional_t<std::is_same_v<std::decay_t<Parameter>, std::string_view>, kept_text,
                                         std::decay_t<Parameter>>;

template <class Parameter, class Argument>
concept view_of_temporary = std::ranges::borrowed_range<kept_argument<Parameter>> &&
    std::ranges::range<Argument> && !std::ranges::borrowed_range<Argument>;

}  // namespace detail

/// A child that is an actor with this behaviour, and with the defaults of child_spec:
///
///     caf::behavior pricing(service_actor* self, int cents_each);
///     actor_child("pricer", pricing, 25)
///     actor_child("ledger", {.blocking = true}, booking, database)
///
/// Each incarnation gets a copy of the arguments, also of those in std::ref() or std::cref(). A reference or
/// a string_view among the parameters stays valid until the actor exits.
template <class Self, class... Parameters, class... Arguments>
[[nodiscard]] child actor_child(std::string id, actor_child_options options,
                                caf::behavior (*behaviour)(Self*, Parameters...), Arguments&&... arguments) {
  if constexpr (sizeof...(Parameters) == sizeof...(Arguments))
    static_assert(!(detail::view_of_temporary<Parameters, Arguments> || ...),
                  "the behaviour takes a view of a temporary, which would dangle; let it take the container");
  using given = std::tuple<detail::kept_argument<Parameters>...>;
  child one;
  one.spec.id = std::move(id);
  one.start = [options, behaviour, all = given{std::forward<Arguments>(arguments)...}](
                  caf::actor_system& system, const caf::actor&) -> start_result {
    // Always with an argument: CAF reads through a null pointer to find the actor of a function without any.
    const auto begin = [behaviour](Self* self, const std::shared_ptr<const given>& kept) {
      // CAF destroys its arguments as soon as this function returns.
      if constexpr (!std::is_same_v<given, std::tuple<Parameters...>>)
        self->attach_functor([kept](const caf::error&) {});
      return std::apply([&](const auto&... each) { return behaviour(self, each...); }, *kept);
    };
    const auto copy = std::make_shared<const given>(all);
    if (options.blocking && !has_virtual_time(system))
      return caf::actor{system.spawn<caf::detached>(begin, copy)};
    return caf::actor{system.spawn(begin, copy)};
  };
  return one;
}

template <class Self, class... Parameters, class... Arguments>
[[nodiscard]] child actor_child(std::string id, caf::behavior (*behaviour)(Self*, Parameters...),
                                Arguments&&... arguments) {
  return actor_child(std::move(id), actor_child_options{}, behaviour, std::forward<Arguments>(arguments)...);
}

}  // namespace bulwark
