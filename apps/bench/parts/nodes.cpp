// SPDX-License-Identifier: BSD-3-Clause
// This application has one part of each kind, with trivial handlers. Its line frontend accepts:
//
//     J ID N    submits the job ID, whose result is 2 N
//     C         returns the job counts
//     K KEY     increments the key and returns its value
//     G KEY     returns the key's value
//     B KEY     blocks the key's actor for 8 s
//     S         returns "NODE:SHARDS:KEYS" for each host
//     R         asks a router of plain actors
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

/// This is used both as the state of a key and as a replicated state.
struct sum {
  using commands = bulwark::consensus::message_list<add>;
  using queries = bulwark::consensus::message_list<total>;
  std::int64_t apply(const add& request) { return value += request.amount; }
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
bool takes_over_at_once = false;
bool is_faulty = false;
std::string trace_file;

const metric_counter attempts{"parts_tries_total", "Job attempts started on this node."};
const metric_histogram amounts{"parts_amounts", "Amounts added to keys.", {0, 1, 10}};

later<std::uint64_t> double_it(const doubling& request, const job_attempt& attempt) {
  attempts.add();
  if (is_faulty && attempt.number == 1 && request.number % 100 == 7)
    throw std::runtime_error{"the first attempt fails"};
  if (is_faulty && attempt.number == 1 && request.number % 10'000 == 13) std::this_thread::sleep_for(4s);
  if (is_faulty) return wait_for(10ms).then([request] { return 2 * request.number; });
  return 2 * request.number;
}

std::int64_t nanoseconds_now() { return std::chrono::steady_clock::now().time_since_epoch().count(); }

/// Runs `work` and appends "KEY TOKEN NODE BEGAN ENDED" to the trace. All processes of a machine share the
/// clock.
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
    throw std::runtime_error{"cannot write the trace file"};
}

caf::behavior summing(keyed_actor<measured::sum>* self, const services& names) {
  return handlers(
      self,
      [self, node = names.node()](const add& request) {
        amounts.observe(static_cast<double>(request.amount));
        traced(*self, node, [&] { self->kept().apply(request); });
        return self->kept().value;
      },
      [self, node = names.node()](measured::block) {
        for (int left = 80; left > 0; --left) traced(*self, node, [] { std::this_thread::sleep_for(100ms); });
        return self->kept().value;
      });
}

caf::behavior echoing(service_actor* self) {
  return handlers(self, [](const add& request) { return request.amount; });
}

later<std::string> report_counts(const services& names) {
  return job_queue{names}.counts().then([](consensus::jobs::counts counts) {
    const auto& totals = counts.kinds["doubling"];
    std::ostringstream out;
    out << totals.so_far.done << ' ' << totals.waiting + totals.ready + totals.running << ' '
        << totals.put_aside << ' ' << totals.so_far.retries << ' ' << totals.so_far.late;
    return out.str();
  });
}

later<std::string> report_shares(const services& names) {
  namespace keys = consensus::keys;
  return ask(names.own_state(keys::state_name("sum")), 5s, keys::count{})
      .then([](const keys::shares& shares) {
        std::ostringstream out;
        for (const auto& host : shares.hosts)
          out << host.node << ':' << host.shards << ':' << host.keys << ' ';
        return out.str();
      });
}

later<std::string> handle_line(const services& names, const std::string& line) {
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
    case 'C': return report_counts(names);
    case 'S': return report_shares(names);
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
    const auto takeover = takes_over_at_once ? key_takeover::at_once : key_takeover::after_lease;
    return keyed_kind_of("sum", {.idle = idle_ms * 1ms, .takeover = takeover}, summing, names);
  };
  return run_program(
      argc, argv,
      {.name = "bulwark-parts",
       .options = {bind_option("workers", workers, "number of job workers on each node"),
                   bind_option("idle-ms", idle_ms, "idle time after which a keyed actor stops"),
                   bind_option("immediate-takeover", takes_over_at_once,
                               "keys do not wait for the lease of a failed node"),
                   bind_option("faulty", is_faulty,
                               "jobs take 10 ms, and some fail or hang on their first attempt"),
                   bind_option("trace", trace_file, "existing file that records when each keyed actor ran")},
       .parts = {service("echo", echoing), service("plain", echoing), shared_state<measured::sum>("ledger"),
                 durable_jobs(kinds), consensus::keyed_part("sum", sums), line_front(handle_line),
                 http_front({offer<add>("echo"), offer_keyed<add>("sum"), offer_job<doubling>(),
                             offer_state<measured::sum, add, measured::total>("ledger")})}});
}
