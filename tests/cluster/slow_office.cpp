// SPDX-License-Identifier: BSD-3-Clause
// An application for application_test.cpp: the clerk of each node answers "how many?" with the number of
// questions it has, "in two seconds" then, and all others two seconds after its node has given up the name.
// "another name" it tries to get, beyond the bound of the application.
#include <caf/all.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/reply_promise.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/program.hpp"
#include "bulwark/supervision/actor_child.hpp"

namespace {

using namespace std::chrono_literals;

std::string name_on(const bulwark::services& names) { return "clerk/" + std::to_string(names.node()); }

caf::behavior minding(bulwark::service_actor* self, const bulwark::services& names) {
  const auto open = std::make_shared<std::vector<bulwark::reply_promise>>();
  return {[=](const std::string& text) {
            bulwark::reply_promise answer{self};
            if (text == "how many?") {
              answer.deliver(std::to_string(open->size()));
            } else if (text == "another name") {
              answer.deliver(bulwark::error_text(names.publish("another", self)));
            } else if (text == "in two seconds") {
              open->push_back(answer);
              self->delayed_send(self, 2s, caf::tick_atom_v);
            } else {
              open->push_back(answer);
              static_cast<void>(names.watch(name_on(names), self));
            }
            return answer.later();
          },
          [=](const bulwark::service_ended&) { self->delayed_send(self, 2s, caf::tick_atom_v); },
          [=](caf::tick_atom) {
            for (auto& one : *open) one.deliver("done");
            open->clear();
          }};
}

std::vector<bulwark::child> clerks(const bulwark::services& names) {
  return {published(names, name_on(names), bulwark::actor_child("clerk", minding, names))};
}

}  // namespace

int main(int argc, char** argv) {
  return bulwark::run_program(argc, argv,
                              {.name = "slow_office", .children = clerks, .services = [](auto& options) {
                                 options.services_max = 1;
                               }});
}
