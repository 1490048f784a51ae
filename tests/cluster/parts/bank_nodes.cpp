// SPDX-License-Identifier: BSD-3-Clause
// Gives the bank of tests/support a line protocol, for bank.py.
#include <fstream>
#include <sstream>
#include <thread>

#include "bank_app.hpp"

using namespace bank;

namespace {

std::string effects_path;
int release = 1;

std::string text_of_number(int number) { return std::to_string(number); }

std::string text_of_numbers(const std::vector<int>& numbers) {
  std::string text;
  for (const int number : numbers) text += std::to_string(number) + ' ';
  return text;
}

/// A line is `VERB KEYS NUMBER AMOUNT`.
later<std::string> handle_line(const services& names, const std::string& line) {
  std::string verb, keys;
  int number = 0, amount = 0;
  std::istringstream{line} >> verb >> keys >> number >> amount;
  if (verb == "transfer")
    return transfer(names, number, {keys.at(0)}, {keys.at(1)}, amount).then(text_of_number);
  if (verb == "audit") return audit(names, keys).then(text_of_number);
  if (verb == "append")
    return append_and_read(names, number, keys, static_cast<std::size_t>(amount)).then(text_of_numbers);
  if (verb == "block") return ask(names.keyed("blocker")[keys], 20s, append{number}).then(text_of_number);
  if (verb == "poison")
    return ask(names.keyed("blocker")[keys], 20s, relay{-1, "victim"}).then([] { return std::string{"0"}; });
  if (verb == "start") return workflow_client{names}.start(keys, order{number}).then(text_of_number);
  return ask(account_of(names, keys), 10s, look{}).then([](const account& state) {
    return std::to_string(state.balance) + ' ' + text_of_numbers(state.log);
  });
}

/// A negative time aborts the process.
caf::behavior blocking(keyed_actor<account>* self, const services& names) {
  return handlers(
      self,
      [](const append& request) {
        if (request.value < 0) std::abort();
        std::this_thread::sleep_for(std::chrono::milliseconds{request.value});
        return 0;
      },
      [self, names](const relay& request) {
        self->send_when_saved(names.keyed("blocker")[request.to], append{request.value});
      });
}

void record_effect(int number, const std::string& step, std::uint64_t payment) {
  std::ofstream{effects_path, std::ios::app} << number << ' ' << step << ' ' << payment << '\n';
}

/// The order 0 only waits for a signal, and a negative one has a step that outlasts its timeout.
int run_order(workflow& flow, const order& placed) {
  if (placed.number < 0)
    flow.step("hang", [] { std::this_thread::sleep_for(10s); }, {.attempts = 1, .timeout = 100ms});
  if (placed.number == 0) return flow.wait_for<approval>(24h).value().value;
  return process_order(flow, placed, record_effect, release);
}

}  // namespace

int main(int argc, char** argv) {
  auto app = bank_application();
  app.parts.push_back(durable_workflows({workflow_for<order, approval>(run_order)}));
  app.parts.push_back(keyed_service("blocker", blocking));
  app.parts.push_back(line_front(handle_line));
  app.options = {bind_option("effects", effects_path, "File that receives each execution of a step"),
                 bind_option("release", release, "Version of the workflow")};
  return run_program(argc, argv, app);
}
