// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <list>

#include "bulwark/actors/later.hpp"

namespace bulwark::fronts {

/// Fails the requests of one actor that outlast their deadline, which a future that wraps a callback API may
/// ignore. All requests have the same limit, so they share one timer. Only that actor may use this class.
class answer_watch : public std::enable_shared_from_this<answer_watch> {
 public:
  explicit answer_watch(duration limit);

  /// Starts the work, and calls the callback exactly once.
  template <class T>
  void start(const asking& context, const later<T>& work, typename later<T>::taker callback) {
    const auto waiting = std::make_shared<typename later<T>::taker>(std::move(callback));
    const auto position =
        add(context.self, [waiting](const caf::error& cause) { std::exchange(*waiting, nullptr)(cause); });
    work.start(context,
               [watch = weak_from_this(), position, weak = std::weak_ptr{waiting}](caf::expected<T> result) {
                 const auto unanswered = weak.lock();
                 const auto self = watch.lock();
                 if (!self || !unanswered || !*unanswered) return;
                 self->pending_.erase(position);
                 std::exchange(*unanswered, nullptr)(std::move(result));
               });
  }

 private:
  struct pending_answer {
    instant due;
    std::function<void(const caf::error&)> fail;
  };

  std::list<pending_answer>::iterator add(service_actor* actor, std::function<void(const caf::error&)> fail);
  void set_timer(service_actor* actor);

  const duration limit_;
  std::list<pending_answer> pending_;  ///< The oldest request comes first.
  bool has_timer_ = false;
};

}  // namespace bulwark::fronts
