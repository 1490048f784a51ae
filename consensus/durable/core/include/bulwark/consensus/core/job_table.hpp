// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "bulwark/consensus/core/job_messages.hpp"

namespace bulwark::consensus::jobs {

/// The jobs of a cluster: which there are, who runs which, and what came of them.
///
///     submit --> waiting --> ready --> running --> done --> forgotten
///                   ^          ^        | | |
///                   +----------|--------+ | +--> put_aside --retry--> ready
///                      failed  +----------+ its runner is dismissed, or leaves
///
/// Owner:         one replica; not thread-safe
/// Invariants:    (1) an id is one job, until that is forgotten or cancelled
///                (2) only the report with the token of a running job changes it, so it is done at most once
///                (3) tokens grow
/// Deterministic: depends on `kept` and the commands alone. A wrong time in one moves jobs, and loses none
/// Bounds:        bytes_max; jobs that are done make room for new ones, those to be forgotten first
class job_table {
 public:
  /// Counted for each job besides its texts: about what it takes in memory.
  static constexpr std::size_t overhead_bytes = 512;

  /// The bound must be the same at all replicas.
  explicit job_table(std::size_t bytes_max) : bytes_max_{bytes_max} {}
  job_table() : job_table{512u << 20} {}
  job_table(job_table&&) = default;
  job_table& operator=(job_table&&) = default;

  submitted apply(const submit& what);
  handout apply(const exchange& what);
  std::uint64_t apply(const steer& what);

  [[nodiscard]] outlook answer(const look& what) const;
  [[nodiscard]] listing answer(const find& what) const;
  [[nodiscard]] listing answer(const list& what) const;
  [[nodiscard]] counts answer(const count&) const;

  /// To be set from outside only before the first call.
  records kept;

 private:
  using entry = std::pair<const std::string, job>;
  /// Jobs in the order in which they are taken; the last part of each key is the job's number.
  using queue = std::map<std::tuple<std::int64_t, std::int64_t, std::uint64_t>, entry*>;

  struct kind_queues {
    queue waiting, suspects, ready, put_aside;  ///< Suspects are waiting jobs, too.
    std::uint64_t running = 0;
  };

  /// Follows from `kept`.
  struct index {
    std::map<std::string, kind_queues> kinds;
    std::map<std::uint64_t, queue> held;  ///< by the id of a runner that holds any
    queue done;
    std::size_t bytes = 0, done_bytes = 0;

    void add(entry& one);
    void remove(entry& one);
    queue& queue_of(const job& one);
  };

  index& indexed() const;
  template <class Change>
  void change(entry& one, Change how);
  void forget(entry& one);

  void take(const report& what, std::int64_t now_ms);
  void end_try(job& one, const report& how, std::int64_t now_ms);
  [[nodiscard]] bool is_version_2() const { return kept.bytes_max > 0; }
  [[nodiscard]] std::size_t limit() const { return is_version_2() ? kept.bytes_max : bytes_max_; }
  [[nodiscard]] bool make_room(std::size_t bytes, std::int64_t now_ms);
  [[nodiscard]] admission update_recurring(entry& known, const submit& command);
  void execute(const exchange& command);
  void evict(const holder& lost, const exchange& command);
  void count_crash(job& lost, bool ran_alone, std::int64_t now_ms);
  /// Does not count their attempts. They wait until `not_before_ms` unless that is 0.
  void give_back_all(std::uint64_t runner, std::int64_t not_before_ms);
  void start_attempt(entry& next, const want& wanted, const holder& runner);
  void hand_out(const want& wanted, const exchange& to, std::size_t& bytes, bool& may_isolate);
  /// Returns the queues of the kind and its former names, the former first, unless they are paused.
  [[nodiscard]] std::vector<kind_queues*> queues_for(const want& wanted) const;
  [[nodiscard]] bool has_suspects(const std::vector<want>& wants, std::int64_t now_ms) const;
  [[nodiscard]] std::vector<std::string> schemas_of(const std::vector<job>& jobs) const;
  static bool is_due(const queue& jobs, std::int64_t now_ms);
  static std::size_t weight_of(const std::string& id, const job& stored);
  static job with_id(const entry& stored);
  /// How many of that kind may begin now.
  [[nodiscard]] std::uint64_t room_for(const want& wanted) const;
  [[nodiscard]] std::vector<holder> busy() const;

  std::size_t bytes_max_;
  mutable std::optional<index> index_;
};
using job_board = job_table;  ///< Release 0.2.0 used this name.

}  // namespace bulwark::consensus::jobs
