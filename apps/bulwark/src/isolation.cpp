// SPDX-License-Identifier: BSD-3-Clause
#include "isolation.hpp"

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/consensus/cluster_node.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/inherited_version.hpp"
#include "bulwark/supervision/process_child.hpp"

namespace bulwark::node {

namespace {

void record_values(std::vector<application_option>& options, const std::shared_ptr<std::string>& values) {
  for (auto& option : options)
    option.set = [values, name = option.name, set = option.set](const std::string& value) {
      set(value);
      wire_writer{*values}.write(name, value);
    };
}

void replay_values(const std::vector<application_option>& options, const std::string& values) {
  wire_reader in{values};
  for (std::string name, value; in.read(name, value);)
    if (const auto option = std::ranges::find(options, name, &application_option::name);
        option != options.end())
      option->set(value);
}

}  // namespace

application with_isolation(application app) {
  const auto values = std::make_shared<std::string>();
  // These run only within the call below, so they may refer to the application.
  const auto load_settings = [&app](const std::string& saved) {
    replay_values(with_parts_taken_in(app).options, saved);
  };
  const auto configure = [&app](caf::actor_system_config& config) {
    consensus::add_cluster_messages(config);
    if (app.configure) app.configure(config);
    learn_errors_of(config);
  };
  const auto prepare = [&app](const services& names) {
    for (const auto& part : app.parts)
      if (part.prepare) part.prepare(names);
  };
  child_processes::run_if_isolated_with({[values] { return *values; }, consensus::cluster_version,
                                         load_settings, configure, prepare,
                                         consensus::inherit_cluster_version});
  record_values(app.options, values);
  for (auto& part : app.parts) record_values(part.options, values);
  return app;
}

}  // namespace bulwark::node
