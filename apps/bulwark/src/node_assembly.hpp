// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "admin/store_support.hpp"
#include "bulwark/consensus/node_branches.hpp"
#include "bulwark/node/application.hpp"
#include "bulwark/node/node_status.hpp"
#include "bulwark/node/options.hpp"
#include "node/primary_service.hpp"

namespace bulwark::node {

class local_registry;

/// The components of a node from which its primary service is created.
struct primary_service_context {
  const node_options& options;
  const node_facts& facts;
  const consensus::node_branches& branches;
  const local_registry* registry;  ///< This is null unless other machines may join the cluster.
  std::string host;                ///< Other machines know the node by this name or address.
};

/// Selects the primary service of a program.
struct primary_service_factory {
  std::function<std::shared_ptr<primary_service>(const primary_service_context&)> make;
  cluster::store_support store;  ///< It describes the service to the commands and verifies backups.
};

/// Implements run_node() for any primary service.
int run_node_with(const primary_service_factory& primary, int argc, char** argv, const application& given);

/// Implements run_program() for any primary service.
int run_program_with(const primary_service_factory& primary, int argc, char** argv, const application& given);

}  // namespace bulwark::node
