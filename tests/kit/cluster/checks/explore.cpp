// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/testkit/explore.hpp"

#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>
#include <cstdlib>
#include <iostream>
#include <sstream>

#include "bulwark/actors/compat.hpp"
#include "bulwark/testkit/cluster_options.hpp"
#include "crash_notice.hpp"
#include "exploration_run.hpp"

namespace bulwark::testkit {

using detail::exploration_run;

namespace {

/// The first of every so many seeds runs twice, to detect code that is not deterministic.
constexpr std::uint64_t seeds_per_repetition = 25;

/// Formats a run as "SEED" or "SEED:FAULT,FAULT".
std::string replay_text(const exploration_run& run) {
  auto text = std::to_string(run.seed);
  if (!run.allowed_faults) return text;
  text += ':';
  for (const auto fault : *run.allowed_faults) text += std::to_string(fault) + ',';
  if (text.back() == ',') text.pop_back();
  return text;
}

exploration_run parse_replay(const std::string& text) {
  exploration_run run;
  std::istringstream input{text};
  input >> run.seed;
  if (input.get() == ':') {
    run.allowed_faults.emplace();
    for (std::uint32_t fault = 0; input >> fault; input.ignore()) run.allowed_faults->insert(fault);
  }
  if (replay_text(run) != text)
    throw test_cluster_error{
        "BULWARK_REPLAY is \"" + text +
        "\"; expected a seed, optionally with ascending fault IDs, such as 17 or 17:3,8"};
  return run;
}

void add_failure(exploration_run& run, const std::string& location, const std::string& message) {
  if (run.failures.empty()) run.first_failure_location = location;
  run.failures += location + ": " + message + '\n';
}

exploration_run execute_run(exploration_run run, const std::function<void()>& scenario) {
  const detail::crash_notice notice{
      "\nThe scenario crashed. Repeat it with BULWARK_REPLAY=" + replay_text(run) + '\n'};
  testing::TestPartResultArray results;
  std::string exception;
  exploration_run::current = &run;
  try {
    using reporter = testing::ScopedFakeTestPartResultReporter;
    const reporter interceptor{reporter::INTERCEPT_ONLY_CURRENT_THREAD, &results};
    scenario();
  } catch (const test_cluster_error& problem) {
    exception = problem.what();
  } catch (...) {
    exception = error_text(error_of_exception(std::current_exception()));
  }
  exploration_run::current = nullptr;
  for (int index = 0; index < results.size(); ++index) {
    const auto& result = results.GetTestPartResult(index);
    const std::string file = result.file_name() ? result.file_name() : "unknown file";
    if (result.failed())
      add_failure(run, file + ':' + std::to_string(result.line_number()), result.message());
  }
  if (!exception.empty()) add_failure(run, "The scenario threw", exception);
  if (run.clusters == 0 && run.failures.empty())
    throw test_cluster_error{"the scenario of explore() must create and destroy its own test_cluster"};
  return run;
}

/// Removes faults one at a time, for as long as the same expectation still fails.
exploration_run shrink(exploration_run smallest, const std::function<void()>& scenario) {
  for (bool has_shrunk = true; has_shrunk;) {
    has_shrunk = false;
    const auto candidates = smallest.injected_faults;
    for (auto fault = candidates.rbegin(); fault != candidates.rend(); ++fault) {
      auto remaining = smallest.injected_faults;
      if (remaining.erase(*fault) == 0) continue;
      auto attempt = execute_run({smallest.seed, remaining}, scenario);
      if (attempt.first_failure_location != smallest.first_failure_location) continue;
      smallest = std::move(attempt);
      has_shrunk = true;
    }
  }
  return smallest;
}

exploration_failure describe_failure(const exploration_run& run, std::size_t original_faults) {
  exploration_failure failure{run.seed, true, original_faults, run.injected_faults.size(), replay_text(run)};
  std::ostringstream report;
  report << "Seed " << run.seed << " fails with " << failure.faults << " of its " << original_faults
         << " random faults. Repeat it with BULWARK_REPLAY=" << failure.replay << "\n"
         << run.failures << "Timeline:\n"
         << run.timeline;
  failure.report = report.str();
  return failure;
}

exploration_failure describe_nondeterminism(const exploration_run& run) {
  auto failure = describe_failure(run, run.injected_faults.size());
  failure.is_repeatable = false;
  failure.report =
      "Seed " + std::to_string(run.seed) +
      " does not repeat: it gave two different runs. The application or the scenario uses a real "
      "clock, real randomness, threads, or variables that outlive a run. Use bulwark::unix_ms(), "
      "self->clock().now() and bulwark::random_source.\n";
  if (!run.failures.empty())
    failure.report += "The first run failed:\n" + run.failures + "Timeline:\n" + run.timeline;
  return failure;
}

}  // namespace

std::optional<exploration_failure> find_failure(const explore_options& options,
                                                const std::function<void()>& scenario) {
  if (exploration_run::current) throw test_cluster_error{"calls of explore() cannot be nested"};
  if (options.seeds == 0) throw test_cluster_error{"explore_options::seeds is 0; expected 1 or more"};
  if (const char* replay = std::getenv("BULWARK_REPLAY"); replay && *replay) {
    const auto run = execute_run(parse_replay(replay), scenario);
    std::cout << "The log of BULWARK_REPLAY=" << replay << ":\n" << run.log;
    if (run.failures.empty()) return std::nullopt;
    return describe_failure(run, run.injected_faults.size());
  }
  for (std::uint64_t index = 0; index < options.seeds; ++index) {
    const auto run = execute_run({options.first_seed + index}, scenario);
    if (run.failures.empty() && index % seeds_per_repetition != 0) continue;
    const auto repetition = execute_run({run.seed}, scenario);
    if (repetition.trace_hash != run.trace_hash ||
        repetition.first_failure_location != run.first_failure_location)
      return describe_nondeterminism(run);
    if (!run.failures.empty()) return describe_failure(shrink(run, scenario), run.injected_faults.size());
  }
  return std::nullopt;
}

void explore(const explore_options& options, const std::function<void()>& scenario) {
  if (const auto failure = find_failure(options, scenario)) ADD_FAILURE() << failure->report;
}

}  // namespace bulwark::testkit
