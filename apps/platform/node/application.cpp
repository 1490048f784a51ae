// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/node/application.hpp"

#include <iterator>
#include <utility>

namespace bulwark {

namespace {

template <class T>
void append_all(std::vector<T>& to, std::vector<T> more) {
  to.insert(to.end(), std::make_move_iterator(more.begin()), std::make_move_iterator(more.end()));
}

}  // namespace

application with_parts_taken_in(application app) {
  if (app.parts.empty()) return app;
  for (const auto& one : app.parts) {
    append_all(app.states, one.states);
    append_all(app.commands, one.commands);
    append_all(app.options, one.options);
  }
  app.children = [parts = std::exchange(app.parts, {}), own = app.children](const services& names) {
    return children_of(parts, names, own);
  };
  return app;
}

}  // namespace bulwark
