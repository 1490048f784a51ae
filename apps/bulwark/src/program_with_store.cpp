// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/program.hpp"
#include "store_service.hpp"

namespace bulwark {

int run_program(int argc, char** argv, const application& app) {
  return node::run_program_with(node::store_service_factory(), argc, argv, app);
}

}  // namespace bulwark
