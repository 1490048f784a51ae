// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <typeindex>
#include <unordered_map>

namespace bulwark {

/// Replaces the operating system for one node of a test cluster. Many nodes then share one thread, so code
/// that runs in a node must get the time, random numbers and process-wide state through this header.
class simulated_process {
 public:
  /// The process whose code this thread is running. It is null in production.
  static inline constinit thread_local simulated_process* current = nullptr;

  virtual ~simulated_process() = default;

  [[nodiscard]] virtual std::chrono::steady_clock::time_point steady_time() const = 0;
  [[nodiscard]] virtual std::chrono::system_clock::time_point system_time() const = 0;
  [[nodiscard]] virtual std::uint64_t next_random() = 0;

  /// Reports the leader that the node now follows, or 0 for none.
  virtual void on_leader_changed(std::uint32_t /*leader*/) {}

  /// Two releases of an application share a test program only if their types are in different namespaces.
  /// This removes the namespace of the node's own release from the name of a type.
  [[nodiscard]] virtual std::string portable_type_name(std::string name) const { return name; }

  /// Returns this process's only instance of T.
  template <class T>
  [[nodiscard]] T& local() {
    auto& instance = locals_[typeid(T)];
    if (!instance) instance = std::make_shared<T>();
    return *static_cast<T*>(instance.get());
  }

 private:
  std::unordered_map<std::type_index, std::shared_ptr<void>> locals_;
};

[[nodiscard]] inline bool is_simulated() { return simulated_process::current != nullptr; }

/// Returns the only T of the real or simulated process. The real one is never destroyed, because threads may
/// still use it while the process exits.
template <class T>
[[nodiscard]] T& process_local() {
  if (is_simulated()) return simulated_process::current->local<T>();
  static auto& instance = *new T;
  return instance;
}

[[nodiscard]] inline std::chrono::steady_clock::time_point steady_now() {
  if (is_simulated()) return simulated_process::current->steady_time();
  return std::chrono::steady_clock::now();
}

[[nodiscard]] inline std::uint64_t random_bits() {
  if (is_simulated()) return simulated_process::current->next_random();
  thread_local std::random_device source;  // Creating one is slow in a virtual machine.
  const std::uint64_t high = source();
  return high << 32 | source();
}

}  // namespace bulwark
