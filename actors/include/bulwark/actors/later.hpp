// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>

#include "bulwark/actors/core/backoff.hpp"
#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/request_context.hpp"
#include "bulwark/actors/request_outcome.hpp"
#include "bulwark/actors/service_actor.hpp"

namespace bulwark {

/// What a later<> has if it has no value: an empty answer.
struct done {};

/// On whose behalf something is asked; each step hands it to the next.
struct asking {
  service_actor* self = nullptr;
  instant deadline = instant::max();
  request_context_ptr above{};  ///< once that is over nothing more is asked; may be null
};

struct retry_options {
  std::uint32_t tries = 5;  ///< the first one included
  backoff_options delays{.initial = std::chrono::milliseconds{20}, .max = std::chrono::seconds{1}};
  /// Doing it twice is as good as once. Then it is also repeated where nobody knows whether it was done.
  bool is_repeatable = false;
};

template <class T>
class later;

namespace detail {

/// What a function brings in the end, whether it returns a T, a later<T>, a caf::expected<T> or nothing.
template <class Result>
struct brought {
  using type = Result;
};
template <class T>
struct brought<later<T>> : brought<T> {};
template <class T>
struct brought<caf::expected<T>> : brought<T> {};
template <>
struct brought<void> : brought<done> {};
template <>
struct brought<const char*> : brought<std::string> {};

template <class T>
concept fixed_size = requires {
  std::tuple_size<T>::value;
};

template <class Function, class... Arguments>
auto call_for_later(Function& function, Arguments&&... arguments) {
  using result = std::invoke_result_t<Function&, Arguments...>;
  using made = later<typename brought<result>::type>;
  if constexpr (std::is_void_v<result>)
    return function(std::forward<Arguments>(arguments)...), made{done{}};
  else
    return made{function(std::forward<Arguments>(arguments)...)};
}

/// Calls it with the value, with the parts of a tuple, or for `done` with nothing.
template <class Function, class T>
auto go_on_with(Function& function, T&& value) {
  if constexpr (std::is_invocable_v<Function&, T>)
    return call_for_later(function, std::forward<T>(value));
  else if constexpr (std::is_same_v<T, done>)
    return call_for_later(function);
  else if constexpr (fixed_size<T>)
    return std::apply([&](auto&... all) { return call_for_later(function, std::move(all)...); }, value);
  else
    static_assert(sizeof(T) == 0, "the function given to then() does not take the answer that comes");
}

/// Of a step that follows one which may have changed something: "not done" is no longer true of the whole.
[[nodiscard]] caf::error after_a_change(caf::error why);

/// Calls `then` within the actor, after that time.
void wait_then(service_actor* self, duration length, std::function<void()> then);

/// Gets null if a try went well.
using attempt_callback = std::function<void(const caf::error*)>;
using try_taker = attempt_callback;  ///< Release 0.2.0 used this name.
/// Runs `one_try` until it goes well; else `give_up` gets why.
void try_until_done(const asking& around, const retry_options& options,
                    std::function<void(attempt_callback)> one_try, std::function<void(caf::error)> give_up);

}  // namespace detail

/// A value or an error that comes later, and how to get it: ask() makes one. Nothing is sent until it is
/// returned from one of handlers(), or start() is called; each start runs it anew. An error skips all then()
/// and reaches whoever asked.
///
/// Threads: all its functions run within the actor that started it, which handles other messages in between.
///          One that throws ends that actor, as a handler does
template <class T>
class [[nodiscard]] later {
 public:
  using value_type = T;
  using taker = std::function<void(caf::expected<T>)>;
  /// Calls the taker once.
  using recipe = std::function<void(const asking&, taker)>;

  explicit later(recipe how, bool may_change = true);
  // NOLINTBEGIN(google-explicit-constructor): what is known at once stands for itself
  later(caf::expected<T> known);
  later(caf::error why) : later{caf::expected<T>{std::move(why)}} {}
  later(T value) : later{caf::expected<T>{std::move(value)}} {}
  later(const char* text) requires std::is_same_v<T, std::string> : later{T{text}} {}
  // NOLINTEND(google-explicit-constructor)

  /// `next` gets the value and returns the next one, at once or later.
  template <class Next>
  auto then(Next next) const {
    using result = decltype(detail::go_on_with(next, std::declval<T>()));
    auto whole = [first = *this, next](const asking& around, typename result::taker take) {
      first.start(around, [around, next, take = std::move(take),
                           changed = first.may_change_](caf::expected<T> got) mutable {
        if (!got) return take(std::move(got.error()));
        detail::go_on_with(next, std::move(*got)).start(around, result::behind(changed, std::move(take)));
      });
    };
    return result{std::move(whole)};
  }

  /// `instead` gets the error and returns a value, or an error again.
  later otherwise(std::function<later(const caf::error&)> instead) const {
    return later{[first = *this, instead = std::move(instead)](const asking& around, taker take) {
      first.start(around, [around, instead, take = std::move(take),
                           changed = first.may_change_](caf::expected<T> got) mutable {
        if (got) return take(std::move(got));
        const bool is_in_doubt = changed && outcome_of(got.error()) == request_outcome::unknown;
        instead(got.error()).start(around, behind(is_in_doubt, std::move(take)));
      });
    }};
  }

  /// Starts it anew, after growing delays, as long as it was certainly not done; see outcome_of().
  later retry(const retry_options& options = {}) const {
    auto whole = [once = *this, options](const asking& around, const taker& take) {
      const auto one_try = [once, around, take](const detail::attempt_callback& told) {
        once.start(around, [told, take](caf::expected<T> got) {
          told(got ? nullptr : &got.error());
          if (got) take(std::move(got));
        });
      };
      auto rules = options;
      rules.is_repeatable = rules.is_repeatable || !once.may_change_;
      detail::try_until_done(around, rules, one_try, take);
    };
    return later{std::move(whole), may_change_};
  }

  /// One limit for all its steps together: each waits only for what is left of it.
  later within(duration limit) const {
    return adjusted([limit](asking& around) {
      const auto now = around.self->clock().now();
      if (limit < around.deadline - now) around.deadline = now + limit;
    });
  }

  /// Its steps are taken also if whoever asked has ended meanwhile, or waits no longer.
  later to_the_end() const {
    return adjusted([](asking& around) { around.above = nullptr; });
  }

  /// Says that it changes nothing: it is safe to repeat, and if a step behind it is not done, nothing is.
  later reads_only() const {
    auto same = *this;
    same.may_change_ = false;
    return same;
  }
  [[nodiscard]] bool may_change() const noexcept { return may_change_; }

  /// For where no request is to be answered, as in the handler of a timer.
  void start(service_actor* self, taker take) const { start(asking{self}, std::move(take)); }
  void start(const asking& around, taker take) const { (*how_)(around, std::move(take)); }

 private:
  template <class>
  friend class later;

  /// For a step behind one that may have changed something.
  static taker behind(bool a_change, taker take);

  template <class Change>
  later adjusted(Change change) const {
    auto whole = [how = how_, change](asking around, taker take) {
      change(around);
      (*how)(around, std::move(take));
    };
    return later{std::move(whole), may_change_};
  }

  std::shared_ptr<const recipe> how_;
  bool may_change_;
};

// These members are not inline, so that sources can use the library's instantiations (see ask.hpp).

template <class T>
later<T>::later(recipe how, bool may_change)
    : how_{std::make_shared<const recipe>(std::move(how))}, may_change_{may_change} {}

template <class T>
later<T>::later(caf::expected<T> known)
    : later{[known = std::move(known)](const asking&, const taker& take) { take(known); }, false} {}

template <class T>
typename later<T>::taker later<T>::behind(bool a_change, taker take) {
  if (!a_change) return take;
  return [take = std::move(take)](caf::expected<T> result) {
    if (result)
      take(std::move(result));
    else
      take(detail::after_a_change(std::move(result.error())));
  };
}

/// Comes after that time; the actor does not wait for it.
later<done> wait_for(duration length);

}  // namespace bulwark

/// CAF asks this of whatever a handler returns.
template <class T>
struct caf::detail::strip_and_convert<bulwark::later<T>> {
  static_assert(sizeof(T) == 0,
                "a handler that returns a later<> must stand in bulwark::handlers(self, ...)");
  using type = bool;
};
