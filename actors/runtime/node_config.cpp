// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/node_config.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <caf/io/all.hpp>
#include <thread>

#include "basp.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/actors/messages.hpp"
#include "node_scheduler.hpp"

namespace bulwark {

void set_network_options(caf::actor_system_config& config, const node_config_options& options) {
  set_option(config, "middleman.heartbeat-interval", caf::timespan{options.connection_interval});
  set_option(config, "middleman.connection-timeout", caf::timespan{options.connection_timeout});
  // Messages are small: to read one where it arrives takes less than to hand it to another thread.
  set_option(config, "middleman.workers", std::size_t{0});
  set_option(config, "middleman.enable-automatic-connections", false);
}

node_config::node_config(const node_config_options& options) {
  load<caf::io::middleman>();
  const auto threads = options.threads != 0
                           ? options.threads
                           : std::clamp<std::size_t>(std::thread::hardware_concurrency(), 2, 8);
  use_node_scheduler(*this);
  set_option(*this, "scheduler.max-threads", threads);
  caf::put(content, spare_threads_setting, options.spare_threads);
  // Without a limit one actor that feeds itself starves all others.
  set_option(*this, "scheduler.max-throughput", options.throughput);
  set_network_options(*this, options);
  add_actors_messages(*this);
  add_link_messages(*this);
}

}  // namespace bulwark
