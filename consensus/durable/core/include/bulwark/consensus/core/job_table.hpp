// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "bulwark/consensus/core/job_messages.hpp"

namespace bulwark::consensus::jobs {

enum class job_value : char { message = 'm', result = 'r' };

/// Keeps large messages and results outside a job_table. It cannot be read, so a command never waits for it.
class value_store {
 public:
  virtual ~value_store() = default;

  virtual void put(std::uint64_t job_number, job_value which, std::string_view bytes) = 0;
  virtual void erase(std::uint64_t job_number, job_value which) = 0;
};

/// The state machine that stores the jobs of a cluster, assigns them to runners and records their results.
///
///     submit --> waiting --> ready --> running --> done --> deleted
///                   ^          ^        | | |
///                   +----------|--------+ | +--> put_aside --retry--> ready
///                      failed  +----------+ its runner is evicted, or leaves
///
/// Owner:         One replica owns the table. It is not thread-safe.
/// Invariants:    (1) An id identifies one job until that job expires or is cancelled.
///                (2) A report needs the token of the running attempt, so a job completes at most once.
///                (3) Tokens increase.
/// Deterministic: Results depend only on `kept` and the commands. A wrong time in a command makes jobs run
///                early or late, but loses none.
/// Bounds:        At bytes_max, completed jobs are deleted in order of expiry to make room for new ones.
class job_table {
 public:
  /// The approximate memory overhead of a job, which is counted in addition to its strings.
  static constexpr std::size_t overhead_bytes = 512;

  /// This limit applies only to what is in memory. Any other also counts what is in a value_store.
  static constexpr std::size_t default_bytes_max = 512u << 20;

  /// `bytes_max` must be the same on all replicas.
  explicit job_table(std::size_t bytes_max) : bytes_max_{bytes_max} {}
  job_table() : job_table{default_bytes_max} {}
  job_table(job_table&&) = default;
  job_table& operator=(job_table&&) = default;

  submitted apply(const submit& command);
  handout apply(const exchange& command);
  std::uint64_t apply(const steer& command);

  [[nodiscard]] outlook answer(const look& query) const;
  [[nodiscard]] listing answer(const find& query) const;
  [[nodiscard]] listing answer(const list& query) const;
  [[nodiscard]] counts answer(const count&) const;

  // See migration.hpp.
  migration::progress apply(const migration::step& command);
  migration::progress apply(const job_page& page);
  [[nodiscard]] migration::progress answer(const migration::read_progress&) const {
    return kept.migration_progress;
  }
  [[nodiscard]] job_page answer(const migration::read_page& query) const;
  /// Replaces a shard by that of a partition, to restore a backup.
  void take_back(const job_table& partition, std::uint32_t shard);

  /// Returns about what a job takes in memory.
  [[nodiscard]] static std::size_t weight_of(const std::string& id, const job& stored);

  /// The persistent state. Callers may set it only before the first command or query.
  records kept;

 protected:
  /// From now on, the large values of the jobs that change go to this store, which may be null.
  void use_store(value_store* store) { store_ = store; }
  /// Sends them there for about `bytes` of jobs. Returns the ID to continue with, which is empty at the end.
  [[nodiscard]] std::string store_values_from(const std::string& id, std::size_t bytes);
  /// Erases up to `count` jobs without any other effect.
  void erase_first(std::size_t count);
  [[nodiscard]] std::size_t stored_bytes() const { return indexed().stored_bytes; }

 private:
  using entry = std::pair<const std::string, job>;
  /// Holds jobs in the order in which they are taken. The key is the job's rank, due time and number.
  using queue = std::map<std::tuple<std::int64_t, std::int64_t, std::uint64_t>, entry*>;

  struct kind_queues {
    queue waiting, suspects, ready, put_aside;  ///< Suspects are waiting jobs, too.
    std::uint64_t running = 0;
  };

  /// The index is derived from `kept` and is not saved.
  struct index {
    std::map<std::string, kind_queues> kinds;
    std::map<std::uint64_t, queue> held;  ///< Maps the id of each busy runner to its jobs.
    queue done;
    std::size_t bytes = 0, done_bytes = 0;
    std::size_t stored_bytes = 0, done_stored_bytes = 0;  ///< These are in the value_store.

    void add(entry& stored);
    void remove(entry& stored);
    queue& queue_of(const job& stored);
  };

  index& indexed() const;
  template <class Change>
  void change(entry& stored, Change modify);
  void erase(entry& stored);
  void insert(const std::string& id, job added);
  /// Updates the store after a change of the value.
  void store_value(job& changed, job_value which, bool was_stored);
  [[nodiscard]] job_page page_at(const migration::position& from) const;
  void import_page(const job_page& page);
  void erase_page();
  /// Throws state_unavailable if the jobs are moving, or are in another table.
  void require_served() const { kept.migration_progress.require_served(0); }

  void apply_report(const report& result, std::int64_t now_ms);
  void finish_attempt(job& stored, const report& result, std::int64_t now_ms);
  [[nodiscard]] bool is_version_2() const { return kept.bytes_max > 0; }
  [[nodiscard]] std::size_t limit() const { return is_version_2() ? kept.bytes_max : bytes_max_; }
  /// These two return what counts towards limit().
  [[nodiscard]] std::size_t used_bytes() const;
  [[nodiscard]] std::size_t unfinished_bytes() const;
  [[nodiscard]] bool make_room(std::size_t bytes, std::int64_t now_ms);
  [[nodiscard]] admission update_recurring(entry& known, const submit& command);
  void execute(const exchange& command);
  void evict(const holder& lost, const exchange& command);
  void count_crash(job& lost, bool ran_alone, std::int64_t now_ms);
  /// Requeues the runner's jobs without counting their attempts. They wait until `not_before_ms` unless that
  /// is 0.
  void requeue_all(std::uint64_t runner, std::int64_t not_before_ms);
  void start_attempt(entry& next, const want& wanted, const holder& runner);
  void assign_jobs(const want& wanted, const exchange& command, std::size_t& bytes, bool& may_isolate);
  /// Returns the queues of the kind and its former names, the former first, unless they are paused.
  [[nodiscard]] std::vector<kind_queues*> queues_for(const want& wanted) const;
  [[nodiscard]] bool has_suspects(const std::vector<want>& wants, std::int64_t now_ms) const;
  [[nodiscard]] std::vector<std::string> schemas_of(const std::vector<job>& jobs) const;
  static bool is_due(const queue& jobs, std::int64_t now_ms);
  static job with_id(const entry& stored);
  /// Returns how many jobs of the wanted kind may start now.
  [[nodiscard]] std::uint64_t room_for(const want& wanted) const;
  [[nodiscard]] std::vector<holder> busy() const;

  std::size_t bytes_max_;
  mutable std::optional<index> index_;
  value_store* store_ = nullptr;
};
using job_board = job_table;  ///< Release 0.2.0 used this name.

}  // namespace bulwark::consensus::jobs
