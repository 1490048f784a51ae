// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/parts_from_options.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <stdexcept>

#include "bulwark/supervision/process_child.hpp"

namespace bulwark {

namespace {

using part_list = std::vector<application_part>;

/// Names what the program has to know before it reads its options.
std::set<std::string> declarations_of(const part_list& parts) {
  std::set<std::string> names;
  for (const auto& part : parts) {
    for (const auto& state : part.states) names.insert("the stored state \"" + state.name + '"');
    for (const auto& option : part.options) names.insert("the option --" + option.name);
    for (const auto& command : part.commands) names.insert("the command " + command.name);
  }
  return names;
}

/// Makes the parts that a node runs. The nodes of a test cluster share them.
class configured_parts {
 public:
  configured_parts(std::function<part_list()> make, std::set<std::string> declarations)
      : make_{std::move(make)}, declarations_{std::move(declarations)} {}

  /// The command line sets the options of the first parts, such as a frontend's port.
  void remember_option(const std::string& name, const std::string& value) {
    const std::lock_guard guard{mutex_};
    values_.emplace_back(name, value);
  }

  const part_list& get() {
    const std::lock_guard guard{mutex_};
    if (parts_) return *parts_;
    part_list made;
    try {
      child_processes::with_late_definitions([&] { made = make_(); });
    } catch (const std::exception& problem) {
      // Only this type stops the node. Another try would have the same options.
      throw std::invalid_argument{std::string{"the parts cannot be made from the options: "} +
                                  problem.what()};
    }
    require_same_declarations(made);
    for (const auto& [name, value] : values_)
      for (const auto& part : made)
        for (const auto& option : part.options)
          if (option.name == name) option.set(value);
    return parts_.emplace(std::move(made));
  }

 private:
  /// Commands such as `backups verify` and `up --restore` know only the states of the first parts.
  void require_same_declarations(const part_list& made) const {
    std::vector<std::string> differences;
    std::ranges::set_symmetric_difference(declarations_, declarations_of(made),
                                          std::back_inserter(differences));
    if (differences.empty()) return;
    throw std::invalid_argument{
        "the options decide whether the application has " + differences.front() +
        "; parts_from_options() must list the same parts for all values, and may only configure them"};
  }

  const std::function<part_list()> make_;
  const std::set<std::string> declarations_;
  std::mutex mutex_;
  std::vector<std::pair<std::string, std::string>> values_;
  std::optional<part_list> parts_;
};

application_part part_with_children(const std::shared_ptr<configured_parts>& configured, bool is_front) {
  const auto children = [configured, is_front](const services& names) {
    std::vector<child> all;
    for (const auto& part : configured->get())
      if (part.is_front == is_front && part.children)
        std::ranges::move(part.children(names), std::back_inserter(all));
    return all;
  };
  return {.children = children, .is_front = is_front};
}

}  // namespace

part_list parts_from_options(const std::function<part_list()>& make_parts) {
  const auto declared = make_parts();
  const auto configured = std::make_shared<configured_parts>(make_parts, declarations_of(declared));
  auto services_part = part_with_children(configured, false);
  services_part.prepare = [configured](const services& names) {
    for (const auto& part : configured->get())
      if (part.prepare) part.prepare(names);
  };
  for (const auto& part : declared) {
    std::ranges::copy(part.states, std::back_inserter(services_part.states));
    std::ranges::copy(part.commands, std::back_inserter(services_part.commands));
    for (auto option : part.options) {
      option.set = [configured, name = option.name, check = option.set](const std::string& value) {
        check(value);
        configured->remember_option(name, value);
      };
      services_part.options.push_back(std::move(option));
    }
  }
  return {std::move(services_part), part_with_children(configured, true)};
}

}  // namespace bulwark
