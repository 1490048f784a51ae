// SPDX-License-Identifier: BSD-3-Clause
// Measures how fast a test cluster of three nodes starts, and how much faster than real time it runs.
#include <algorithm>
#include <iostream>

#include "bulwark/parts.hpp"
#include "bulwark/testkit/test_cluster.hpp"

namespace tally {
struct counter {
  int total = 0;
};
struct increment {
  using answer = int;
};
}  // namespace tally
BULWARK_MESSAGES(tally, 1000, counter, increment)

namespace {

using namespace bulwark;
using namespace std::chrono_literals;
using real_clock = std::chrono::steady_clock;

caf::behavior counting(keyed_actor<tally::counter>* self) {
  return handlers(self, [self](tally::increment) { return ++self->kept().total; });
}

double speedup(testkit::test_cluster& cluster, int writes_per_second) {
  const auto real_start = real_clock::now();
  const auto virtual_start = cluster.elapsed();
  for (int second = 0; second < 30; ++second) {
    for (int write = 0; write < writes_per_second; ++write)
      cluster.call(cluster.any_live_node().services().keyed("counter")[std::to_string(write)],
                   tally::increment{});
    cluster.advance(1s);
  }
  return std::chrono::duration<double>{cluster.elapsed() - virtual_start} / (real_clock::now() - real_start);
}

void print_median(const char* label, std::vector<double> samples) {
  std::ranges::sort(samples);
  std::cout << label << ": " << samples[samples.size() / 2] << " (" << samples.front() << " to "
            << samples.back() << ")\n";
}

}  // namespace

int main() {
  std::vector<double> start_ms;
  std::vector<double> idle;
  std::vector<double> loaded;
  for (std::uint64_t seed = 1; seed <= 9; ++seed) {
    const auto start = real_clock::now();
    testkit::test_cluster cluster{3, {.parts = {keyed_service("counter", counting)}}, {.seed = seed}};
    start_ms.push_back((real_clock::now() - start) / std::chrono::duration<double, std::milli>{1});
    idle.push_back(speedup(cluster, 0));
    loaded.push_back(speedup(cluster, 10));
  }
  print_median("milliseconds until the cluster is stable", start_ms);
  print_median("times faster than real time when idle", idle);
  print_median("times faster than real time with 10 keyed writes per second", loaded);
}
