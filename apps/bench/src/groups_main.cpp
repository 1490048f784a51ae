// SPDX-License-Identifier: BSD-3-Clause
// bulwark-groups-bench: what many Paxos groups in one process cost while they are idle, and what one busy
// group does beside them. Three members in this process, over loopback. One JSON object per line.
#include <sys/resource.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <caf/all.hpp>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/consensus/core/messages.hpp"
#include "bulwark/consensus/group_host.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/consensus/replicated.hpp"

namespace bulwark::bench {
namespace {

using namespace consensus;
using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;

struct plan {
  std::vector<std::size_t> groups{1, 100, 1000};
  std::chrono::milliseconds quiet_after{500};
  std::chrono::seconds idle{5};
  std::chrono::seconds busy{5};
  std::size_t clients = 64;
  std::chrono::seconds patience{300};
  bool is_all_busy = false;
};

/// Counts commands.
class counting_machine final : public state_machine {
 public:
  bytes apply(const bytes&) override { return std::to_string(++count_); }
  bytes query(const bytes&) const override { return std::to_string(count_); }
  std::optional<bytes> save() const override { return std::to_string(count_); }
  bool restore(std::string_view saved) override {
    count_ = std::stoull(std::string{saved});
    return true;
  }

 private:
  std::uint64_t count_ = 0;
};

struct bench_config : node_config {
  bench_config() : node_config{{.threads = 2}} { add_replicated_messages(*this); }
};

/// One member and its groups.
struct bench_member {
  explicit bench_member(group_host_options options) : host{system, std::move(options)} {}

  void add_groups(std::size_t count) {
    const auto machine = [] { return std::make_unique<counting_machine>(); };
    const auto front = [](caf::actor_system& where, const caf::actor&) {
      return where.spawn([](caf::event_based_actor*, bool) { return caf::behavior{[](caf::unit_t) {}}; },
                         true);
    };
    for (std::size_t i = 0; i < count; ++i)
      groups.push_back(host.add("g" + std::to_string(i), machine, front));
  }

  replica_report status(std::size_t group) {
    replica_report report;
    self->request(groups[group].replica(), 30s, get_replica_status{})
        .receive([&](replica_report& what) { report = std::move(what); }, [](const caf::error&) {});
    return report;
  }

  bench_config config;
  caf::actor_system system{config};
  group_host host;
  std::vector<hosted_group> groups;
  caf::scoped_actor self{system};
};

double cpu_seconds() {
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  const auto seconds = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + 1e-6 * static_cast<double>(t.tv_usec);
  };
  return seconds(used.ru_utime) + seconds(used.ru_stime);
}

double resident_kib() {
  std::ifstream pages{"/proc/self/statm"};
  double all = 0;
  double resident = 0;
  pages >> all >> resident;
  return resident * static_cast<double>(::sysconf(_SC_PAGESIZE)) / 1024;
}

class three_members {
 public:
  three_members(const plan& what, std::size_t groups) : plan_{what}, groups_{groups} {
    std::filesystem::remove_all(root_);
    for (std::uint32_t number = 1; number <= 3; ++number) start(number);
  }
  ~three_members() {
    for (auto& one : members_) one.reset();
    std::filesystem::remove_all(root_);
  }

  void start(std::uint32_t number) {
    group_host_options options;
    options.self = number;
    options.directory = root_ / std::to_string(number);
    options.quiet_after = plan_.quiet_after;
    options.listen = {"127.0.0.1", ports_[number - 1]};
    for (std::uint32_t other = 1; other <= 3; ++other)
      if (other != number) options.peers[other] = {"127.0.0.1", ports_[other - 1]};
    members_[number - 1] = std::make_unique<bench_member>(std::move(options));
    ports_[number - 1] = at(number).host.port();
    at(number).add_groups(groups_);
  }
  void stop(std::uint32_t number) { members_[number - 1].reset(); }
  bench_member& at(std::uint32_t number) { return *members_[number - 1]; }

  /// Waits until it holds for all groups at all members that are up; returns how long that took.
  template <class Holds>
  double wait_until(Holds holds) {
    const auto begin = steady::now();
    for (std::uint32_t number = 1; number <= 3; ++number)
      for (std::size_t group = members_[number - 1] ? 0 : groups_; group < groups_;) {
        if (holds(at(number).status(group))) {
          ++group;
          continue;
        }
        if (steady::now() - begin > plan_.patience)
          throw std::runtime_error{"the groups did not become quiet"};
        std::this_thread::sleep_for(5ms);
      }
    return std::chrono::duration<double>(steady::now() - begin).count();
  }

  /// Writes to the first group, with so many commands open at a time.
  double puts_per_second() {
    const auto begin = steady::now();
    const auto writes = write_to({at(at(1).status(0).leader).groups.front().replica()});
    return static_cast<double>(writes) / std::chrono::duration<double>(steady::now() - begin).count();
  }

  struct write_cost {
    double writes_per_second, cpu_microseconds, writes_per_slot;
  };

  /// Spreads the leaders over the members, and lets each client write to a random group at its leader.
  write_cost load_all_groups() {
    std::vector<caf::actor> leaders;
    for (std::size_t group = 0; group < groups_; ++group) {
      const auto wanted = static_cast<std::uint32_t>(group % 3 + 1);
      for (const auto began = steady::now(); at(wanted).status(group).leader != wanted;
           std::this_thread::sleep_for(20ms)) {
        if (steady::now() - began > plan_.patience) throw std::runtime_error{"the leaders did not move"};
        for (const auto& member : members_)
          caf::anon_send(member->groups[group].replica(), transfer_leadership{wanted});
      }
      leaders.push_back(at(wanted).groups[group].replica());
    }
    const auto slots_before = chosen_slots();
    const auto cpu_before = cpu_seconds();
    const auto began = steady::now();
    const auto writes = static_cast<double>(write_to(leaders));
    return {writes / std::chrono::duration<double>(steady::now() - began).count(),
            1e6 * (cpu_seconds() - cpu_before) / writes,
            writes / static_cast<double>(chosen_slots() - slots_before)};
  }

 private:
  std::uint64_t chosen_slots() {
    std::uint64_t slots = 0;
    for (std::size_t group = 0; group < groups_; ++group) slots += at(1).status(group).chosen;
    return slots;
  }

  /// Keeps one write open for each client, and returns how many have succeeded.
  std::uint64_t write_to(const std::vector<caf::actor>& leaders) {
    caf::scoped_actor client{leaders.front()->home_system()};
    const submit put{static_cast<std::uint8_t>(request_kind::write), std::string(64, 'x')};
    random_stream random{1};
    std::uint64_t succeeded = 0;
    const auto end = steady::now() + plan_.busy;
    for (std::size_t open = 0; open > 0 || steady::now() < end; --open) {
      for (; open == 0 || (open < plan_.clients && steady::now() < end); ++open)
        send_from(caf::actor_cast<caf::actor>(client), leaders[random.below(leaders.size())], put);
      client->receive(
          [&](const submit_result& result) { succeeded += outcome{result.outcome} == outcome::done ? 1 : 0; },
          caf::after(10s) >> [] { throw std::runtime_error{"a busy group does not answer"}; });
    }
    return succeeded;
  }

  const plan& plan_;
  const std::size_t groups_;
  const std::filesystem::path root_ =
      std::filesystem::temp_directory_path() / ("bulwark-groups-bench-" + std::to_string(::getpid()));
  std::array<std::uint16_t, 3> ports_{};
  std::array<std::unique_ptr<bench_member>, 3> members_;
};

void measure(const plan& what, std::size_t groups) {
  const bool quiet = what.quiet_after > 0ms;
  const auto settled = [quiet](const replica_report& one) {
    return one.leader != 0 && (!quiet || one.quiet);
  };
  const auto resident_before = resident_kib();
  three_members all{what, groups};
  const auto settled_s = all.wait_until(settled);
  const auto resident = resident_kib() - resident_before;
  if (what.is_all_busy) {
    const auto cost = all.load_all_groups();
    std::printf(
        "{\"busy_groups\":%zu,\"writes_per_s\":%.0f,\"cpu_us_per_write\":%.1f,\"writes_per_slot\":%.1f}\n",
        groups, cost.writes_per_second, cost.cpu_microseconds, cost.writes_per_slot);
    return;
  }
  const auto cpu_before = cpu_seconds();
  std::this_thread::sleep_for(what.idle);
  const auto cpu = (cpu_seconds() - cpu_before) / static_cast<double>(what.idle.count()) / 3;
  const auto puts = all.puts_per_second();
  all.wait_until(settled);
  const auto stopped = steady::now();
  all.stop(2);
  all.wait_until([](const replica_report& one) { return one.leader != 0 && one.leader != 2; });
  const auto failover = std::chrono::duration<double>(steady::now() - stopped).count();
  const auto begin = steady::now();
  all.start(2);
  all.wait_until([](const replica_report& one) { return one.leader != 0; });
  const auto recovery = std::chrono::duration<double>(steady::now() - begin).count();
  std::printf(
      "{\"groups\":%zu,\"quiet_after_ms\":%lld,\"settled_s\":%.2f,\"idle_cpu_percent_per_member\":%.3f,"
      "\"kib_per_group_and_member\":%.1f,\"puts_per_s_of_one_busy_group\":%.0f,\"failover_s\":%.2f,"
      "\"recovery_s\":%.2f}\n",
      groups, static_cast<long long>(what.quiet_after.count()), settled_s, 100 * cpu,
      resident / 3 / static_cast<double>(groups), puts, failover, recovery);
  std::fflush(stdout);
}

}  // namespace
}  // namespace bulwark::bench

int main(int argc, char** argv) {
  using namespace bulwark;
  bench::plan what;
  std::int64_t quiet_ms = what.quiet_after.count();
  std::int64_t seconds = what.idle.count();
  CLI::App app{"Measures many Paxos groups in one process.", "bulwark-groups-bench"};
  app.add_option("--groups", what.groups, "numbers of groups, separated by commas")
      ->delimiter(',')
      ->check(CLI::Range(1, 10'000));
  app.add_option("--quiet-ms", quiet_ms, "idle time before a group falls quiet; 0: never")
      ->capture_default_str()
      ->check(CLI::Range(0, 60'000));
  app.add_option("--seconds", seconds, "duration of each measurement")
      ->capture_default_str()
      ->check(CLI::Range(1, 600));
  app.add_option("--clients", what.clients, "concurrent commands in the busy group")
      ->capture_default_str()
      ->check(CLI::Range(1, 4096));
  app.add_flag("--all-busy", what.is_all_busy,
               "spread the clients over all groups, and measure the cost of a write");
  CLI11_PARSE(app, argc, argv);
  what.quiet_after = std::chrono::milliseconds{quiet_ms};
  what.idle = what.busy = std::chrono::seconds{seconds};
  try {
    for (const auto groups : what.groups) bench::measure(what, groups);
  } catch (const std::exception& problem) {
    std::fprintf(stderr, "bulwark-groups-bench: %s\n", problem.what());
    return 1;
  }
}
