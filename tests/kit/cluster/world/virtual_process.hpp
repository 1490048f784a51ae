// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <utility>

#include "bulwark/actors/simulated_process.hpp"
#include "simulation.hpp"

namespace bulwark::testkit::detail {

/// The readings of a machine's two clocks when the simulation began.
struct machine_clocks {
  instant steady_origin{};
  std::chrono::system_clock::time_point system_origin{};
};

/// Gives virtual time and seeded random numbers to a node, or to the code of the test itself.
class virtual_process : public simulated_process {
 public:
  virtual_process(std::string name, const simulation& world, const machine_clocks& clocks,
                  random_stream random)
      : name_{std::move(name)}, simulation_{world}, clocks_{clocks}, random_{random} {}

  [[nodiscard]] const std::string& name() const { return name_; }

  instant steady_time() const override { return clocks_.steady_origin + simulation_.now(); }
  std::chrono::system_clock::time_point system_time() const override {
    return clocks_.system_origin + simulation_.now();
  }
  std::uint64_t next_random() override { return random_(); }

 private:
  const std::string name_;
  const simulation& simulation_;
  const machine_clocks& clocks_;
  random_stream random_;
};

/// Makes this thread run as the given process until the end of the scope.
class process_scope {
 public:
  explicit process_scope(simulated_process& process)
      : outer_{std::exchange(simulated_process::current, &process)} {}
  ~process_scope() { simulated_process::current = outer_; }
  process_scope(const process_scope&) = delete;
  process_scope& operator=(const process_scope&) = delete;

 private:
  simulated_process* const outer_;
};

}  // namespace bulwark::testkit::detail
