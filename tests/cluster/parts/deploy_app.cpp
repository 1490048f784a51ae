// SPDX-License-Identifier: BSD-3-Clause
// The application of deploys.py. Files in the folder that `--home` names choose its release: "renamed",
// "removed", "debugged" and "fixed". Jobs append to the file "trace" there.
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

#include "bulwark/parts.hpp"

namespace deployed {

struct counter {
  int total = 0;
};
BULWARK_FIELDS(counter)

struct add {
  using answer = int;
  int amount = 0;
};
struct set_fatal_reminder {};
/// Stops the process inside a handler, as a debugger does.
struct breakpoint {};
/// Goes back and forth between the two services.
struct bounce {
  using answer = int;
  bool to_wallet = true;
};
struct task {
  int milliseconds = 0;
  bool is_fatal = false;
};

}  // namespace deployed

BULWARK_MESSAGES(deployed, 1000, add, set_fatal_reminder, bounce, task, breakpoint)

namespace {

using namespace bulwark;
using namespace deployed;
using namespace std::chrono_literals;

std::string home;

bool has_flag(const std::string& name) { return std::filesystem::exists(home + '/' + name); }

void crash_unless_fixed() {
  if (!has_flag("fixed")) std::_Exit(1);
}

caf::behavior count_up(keyed_actor<counter>* self, const services& names) {
  return handlers(
      self, [self](add request) { return self->kept().total += request.amount; },
      [self](set_fatal_reminder) { self->remind("fatal", 200ms); },
      [](breakpoint) {
        std::ofstream{home + "/stopped"} << ::getpid();
        std::raise(SIGSTOP);
      },
      [self, names](bounce request) {
        return ask(names.keyed(request.to_wallet ? "wallet" : "counter")[self->key() == "a" ? "b" : "a"], 30s,
                   bounce{!request.to_wallet});
      },
      [self](const reminder&) {
        crash_unless_fixed();
        ++self->kept().total;
      });
}

void run_task(const task& job, const job_attempt& attempt) {
  const auto trace = [&] {
    std::ofstream{home + "/trace", std::ios::app} << attempt.id << ' ' << attempt.token << '\n';
  };
  trace();
  for (int left = job.milliseconds; left > 0; left -= 100) {
    std::this_thread::sleep_for(100ms);
    trace();
  }
  if (job.is_fatal) crash_unless_fixed();
}

}  // namespace

int main(int argc, char** argv) {
  // The parts are chosen before the options are parsed.
  for (int index = 1; index + 1 < argc; ++index)
    if (std::string_view{argv[index]} == "--home") home = argv[index + 1];
  std::vector parts{keyed_service("counter", count_up, {.kills_process = !has_flag("debugged")}),
                    durable_jobs({worker_for<task>(run_task)})};
  std::vector offers{offer_keyed<add, set_fatal_reminder, bounce, breakpoint>("counter"), offer_job<task>()};
  if (has_flag("renamed")) {
    parts.push_back(keyed_service("purse", count_up, {.former_names = {"wallet"}}));
    offers.push_back(offer_keyed<add>("purse"));
  } else if (!has_flag("removed")) {
    parts.push_back(keyed_service("wallet", count_up));
    offers.push_back(offer_keyed<add>("wallet"));
  }
  parts.push_back(http_front(offers));
  return run_program(
      argc, argv,
      {.name = "deployed", .options = {bind_option("home", home, "the folder of the test")}, .parts = parts});
}
