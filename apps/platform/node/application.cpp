// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/node/application.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace bulwark {

namespace {

template <class T>
void append_all(std::vector<T>& target, std::vector<T> items) {
  target.insert(target.end(), std::make_move_iterator(items.begin()), std::make_move_iterator(items.end()));
}

}  // namespace

application with_parts_taken_in(application app) {
  if (app.parts.empty()) return app;
  const auto own_options = app.options;
  for (const auto& part : app.parts) {
    append_all(app.states, part.states);
    append_all(app.commands, part.commands);
    // An application may have had an option before a part got one of the same name.
    for (const auto& option : part.options)
      if (!std::ranges::contains(own_options, option.name, &application_option::name))
        app.options.push_back(option);
  }
  app.children = [parts = std::exchange(app.parts, {}), app_children = app.children](const services& names) {
    return children_of(parts, names, app_children);
  };
  return app;
}

}  // namespace bulwark
