// SPDX-License-Identifier: BSD-3-Clause
// The application of late_services_test.cpp. The archive can start only once the file named by OFFICE_KEY
// exists, while the porter needs nothing. With OFFICE_HOUSE, even creating the list of children fails without
// that file. With OFFICE_SLOW, the porter takes a few seconds to start.
#include <caf/all.hpp>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "bulwark/actors/service_actor.hpp"
#include "bulwark/program.hpp"
#include "bulwark/supervision/actor_child.hpp"

namespace {

void look_for_key() {
  if (!std::filesystem::exists(std::getenv("OFFICE_KEY")))
    throw std::runtime_error{"the key is not there yet"};
}

caf::behavior answering(bulwark::service_actor*, const std::string& answer) {
  return {[answer](const std::string&) { return answer; }};
}

std::vector<bulwark::child> offices(const bulwark::services& names) {
  if (std::getenv("OFFICE_HOUSE")) look_for_key();
  auto archive = bulwark::actor_child("archive", answering, "found");
  archive.start = [start = archive.start](caf::actor_system& system, const caf::actor& supervisor) {
    look_for_key();
    return start(system, supervisor);
  };
  auto porter = bulwark::actor_child("porter", answering, "welcome");
  porter.start = [start = porter.start](caf::actor_system& system, const caf::actor& supervisor) {
    if (std::getenv("OFFICE_SLOW")) std::this_thread::sleep_for(std::chrono::milliseconds{2500});
    return start(system, supervisor);
  };
  return {published(names, "archive", std::move(archive)), published(names, "porter", std::move(porter))};
}

}  // namespace

int main(int argc, char** argv) {
  return bulwark::run_program(argc, argv, {.name = "late_office", .children = offices});
}
