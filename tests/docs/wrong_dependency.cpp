// SPDX-License-Identifier: BSD-3-Clause
// A program with a mistake, for mistakes_are_named.
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/program.hpp"
#include "bulwark/supervision/actor_child.hpp"

namespace {

caf::behavior resting(bulwark::service_actor*) {
  return {[](bool) {}};
}

std::vector<bulwark::child> children(const bulwark::services&) {
  std::vector all{bulwark::actor_child("workers", resting), bulwark::actor_child("front", resting)};
  all.back().spec.depends_on = {"wrokers"};
  return all;
}

}  // namespace

int main(int argc, char** argv) {
  return bulwark::run_program(argc, argv, {.name = "shop", .children = children});
}
