// SPDX-License-Identifier: BSD-3-Clause
// An application with one of each part, and nothing to do in any. Its lines:
//
//     J ID N    submits the job ID, whose result is 2 N      C    counts of the jobs
//     K KEY     raises that key, and tells its value         S    "NODE:SHARDS:KEYS" of each host
//     G KEY     only tells it                                R    asks a router of plain actors
//     B KEY     blocks its actor for 8 s
#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>

#include "bulwark/consensus/replicated_keys.hpp"
#include "bulwark/parts.hpp"

namespace measured {

struct doubling {
  using answer = std::uint64_t;
  std::uint64_t number = 0;
};
struct add {
  using answer = std::int64_t;
  std::int64_t amount = 0;
};
struct total {};
struct block {
  using answer = std::int64_t;
};

/// Of a key, and also a replicated state.
struct sum {
  using commands = bulwark::consensus::message_list<add>;
  using queries = bulwark::consensus::message_list<total>;
  std::int64_t apply(const add& what) { return value += what.amount; }
  [[nodiscard]] std::int64_t answer(const total&) const { return value; }
  std::int64_t value = 0;
};
BULWARK_FIELDS(sum)

}  // namespace measured

BULWARK_MESSAGES(measured, 1000, doubling, add, total, block)

namespace {

using namespace bulwark;
using namespace std::chrono_literals;
using measured::add;
using measured::doubling;

std::uint32_t workers = 32;
std::uint32_t idle_ms = 120'000;
bool is_faulty = false;
std::string trace_file;

const metric_counter tries{"parts_tries_total", "Tries of jobs that began here."};
const metric_histogram amounts{"parts_amounts", "What was added to keys.", {0, 1, 10}};

later<std::uint64_t> double_it(const doubling& what, const job_attempt& at) {
  tries.add();
  if (is_faulty && at.number == 1 && what.number % 100 == 7) throw std::runtime_error{"the first try fails"};
  if (is_faulty && at.number == 1 && what.number % 10'000 == 13) std::this_thread::sleep_for(4s);
  if (is_faulty) return wait_for(10ms).then([what] { return 2 * what.number; });
  return 2 * what.number;
}

std::int64_t nanoseconds_now() { return std::chrono::steady_clock::now().time_since_epoch().count(); }

/// The trace gets "KEY TOKEN NODE BEGAN ENDED"; processes of a machine share that clock.
template <class Work>
void traced(const keyed_actor_base& self, std::uint32_t node, Work work) {
  static const int trace =
      trace_file.empty() ? -1 : ::open(trace_file.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (trace < 0) return work();
  const auto began = nanoseconds_now();
  work();
  std::ostringstream line;
  line << self.key() << ' ' << self.token() << ' ' << node << ' ' << began << ' ' << nanoseconds_now()
       << '\n';
  if (::write(trace, line.view().data(), line.view().size()) < 0)
    throw std::runtime_error{"the trace is lost"};
}

caf::behavior summing(keyed_actor<measured::sum>* self, const services& names) {
  return handlers(
      self,
      [self, node = names.node()](const add& what) {
        amounts.observe(static_cast<double>(what.amount));
        traced(*self, node, [&] { self->kept().apply(what); });
        return self->kept().value;
      },
      [self, node = names.node()](measured::block) {
        for (int left = 80; left > 0; --left) traced(*self, node, [] { std::this_thread::sleep_for(100ms); });
        return self->kept().value;
      });
}

caf::behavior echoing(service_actor* self) {
  return handlers(self, [](const add& what) { return what.amount; });
}

later<std::string> tell_counts(const services& names) {
  return job_queue{names}.counts().then([](consensus::jobs::counts all) {
    const auto& its = all.kinds["doubling"];
    std::ostringstream out;
    out << its.so_far.done << ' ' << its.waiting + its.ready + its.running << ' ' << its.put_aside << ' '
        << its.so_far.retries << ' ' << its.so_far.late;
    return out.str();
  });
}

later<std::string> tell_shares(const services& names) {
  namespace keys = consensus::keys;
  return ask(names.own_state(keys::state_name("sum")), 5s, keys::count{}).then([](const keys::shares& all) {
    std::ostringstream out;
    for (const auto& one : all.hosts) out << one.node << ':' << one.shards << ':' << one.keys << ' ';
    return out.str();
  });
}

later<std::string> obey(const services& names, const std::string& line) {
  const auto as_text = [](std::int64_t number) { return std::to_string(number); };
  const auto rest = line.size() > 2 ? line.substr(2) : std::string{};
  switch (line[0]) {
    case 'J':
      return job_queue{names}
          .submit(rest.substr(0, rest.find(' ')), doubling{std::stoull(rest.substr(rest.find(' ')))})
          .then(as_text);
    case 'K': return ask(names.keyed("sum")[rest], 10s, add{1}).then(as_text);
    case 'G': return ask(names.keyed("sum")[rest], 10s, add{0}).then(as_text);
    case 'B': return ask(names.keyed("sum")[rest], 10s, measured::block{}).then(as_text);
    case 'R': return ask(names.router("plain"), 10s, add{1}).then(as_text);
    case 'C': return tell_counts(names);
    case 'S': return tell_shares(names);
    default: log_warning("not understood: " + line); return line;
  }
}

}  // namespace

int main(int argc, char** argv) {
  const auto kinds = [](const services&) {
    return std::vector{worker_for<doubling>(
        double_it,
        {.workers = workers, .tries = 30, .delays = {.initial = 50ms, .max = 1s}, .time_limit = 2s})};
  };
  const auto sums = [](const services& names) {
    return keyed_kind_of("sum", {.idle = idle_ms * 1ms}, summing, names);
  };
  return run_program(
      argc, argv,
      {.name = "bulwark-parts",
       .options = {bind_option("workers", workers, "of jobs, on each node"),
                   bind_option("idle-ms", idle_ms, "after which the actor of a key stops"),
                   bind_option("faulty", is_faulty,
                               "jobs take 10 ms, and some fail or hang on their first try"),
                   bind_option("trace", trace_file,
                               "a file that is there, for when which actor of a key was at work")},
       .parts = {service("echo", echoing), service("plain", echoing), shared_state<measured::sum>("ledger"),
                 durable_jobs(kinds), consensus::keyed_part("sum", sums), line_front(obey),
                 http_front({offer<add>("echo"), offer_keyed<add>("sum"), offer_job<doubling>(),
                             offer_state<measured::sum, add, measured::total>("ledger")})}});
}
