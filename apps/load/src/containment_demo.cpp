// SPDX-License-Identifier: BSD-3-Clause
#include "containment_demo.hpp"

#include <sys/prctl.h>

#include <future>

#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/supervision/call_policy.hpp"
#include "bulwark/supervision/isolated_child.hpp"
#include "bulwark/supervision/messages.hpp"

namespace bulwark::load {

namespace {

using namespace std::chrono_literals;

constexpr int requests = 100;
int* volatile missing_pixels = nullptr;

[[gnu::noinline]] int decode_picture(int number) { return number == requests / 2 ? *missing_pixels : number; }

caf::behavior decoding(service_actor* self) {
  ::prctl(PR_SET_DUMPABLE, 0);  // This crash is intended, and should leave no core dump.
  return handlers(self, [](int number) { return decode_picture(number); });
}

/// Makes all requests at once, and returns the texts of their errors.
std::vector<std::string> errors_of(caf::actor_system& system, const std::function<later<int>(int)>& request) {
  std::vector<later<std::string>> calls;
  calls.reserve(requests);
  for (int number = 0; number < requests; ++number)
    calls.push_back(request(number).then([](int) { return std::string{}; }).otherwise(error_text));
  using promise = std::promise<std::vector<std::string>>;
  const auto result = std::make_shared<promise>();
  const auto run = [&calls](service_actor* self, const std::shared_ptr<promise>& destination) {
    when_all(calls).start(self, [destination](const auto& texts) { destination->set_value(*texts); });
  };
  system.spawn(run, result);
  auto errors = result->get_future().get();
  std::erase(errors, "");
  return errors;
}

int calls_during_outage(caf::actor_system& system, const call_policy& policy) {
  int calls = 0;
  const auto partner = later<done>{done{}}.then([&calls]() -> later<int> {
    ++calls;
    return caf::make_error(service_error::overloaded);
  });
  const retry_options quick{.tries = 3, .delays = {.initial = 1ms}};
  errors_of(system, [&](int) { return policy.run(partner).retry(quick).retry(quick).retry(quick); });
  return calls;
}

}  // namespace

containment_report show_containment() {
  node_config config;
  add_supervision_messages(config);
  caf::actor_system system{config};
  const call_policy budget{"partner", {.retries = {.ratio = 0.1}}};
  auto decoder = isolated_child("decoder", decoding);
  decoder.ref = make_stable_ref(system, {.name = "decoder"});
  const auto root = spawn_supervisor(system, {.children = {policies_child(system, {budget}), decoder}});
  const auto errors = errors_of(system, [&](int number) { return ask<int>(decoder.ref, 30s, number); });
  containment_report report{requests, static_cast<int>(errors.size()), errors.empty() ? "" : errors.front(),
                            calls_during_outage(system, {}), calls_during_outage(system, budget)};
  ask_to_stop(root);
  return report;
}

}  // namespace bulwark::load
