// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/consensus/core/large_map.hpp"
#include "bulwark/consensus/core/lease_table.hpp"
#include "bulwark/consensus/core/migration.hpp"
#include "bulwark/consensus/core/schema_store.hpp"

/// Defines the records, commands, queries and replies of a job_table. They are stored in logs and snapshots,
/// so fields and enumerators may only be appended. Times are milliseconds since 1970 by the sender's clock.
/// The fields of later versions are dropped until all members know them.
namespace bulwark::consensus::jobs {

inline constexpr std::size_t id_bytes_max = 255;
/// The size limit of a job's message, and of its result.
inline constexpr std::size_t value_bytes_max = 256u << 10;
inline constexpr std::size_t problem_bytes_max = 1024;
/// A message above this size is dropped when its job is done.
inline constexpr std::size_t done_input_bytes_max = 4096;

enum class job_state : std::uint8_t {
  waiting,  ///< The job waits for its due time or for its next attempt.
  ready,    ///< The job is due and waits for a worker.
  running,
  done,
  put_aside,  ///< The job is dead-lettered. It stays until it is retried or cancelled.
};
[[nodiscard]] const char* to_string(job_state state) noexcept;
[[nodiscard]] constexpr std::uint8_t bit_of(job_state state) noexcept {
  return 1u << static_cast<unsigned>(state);
}

struct failed_attempt {
  std::uint32_t attempt = 0;
  std::uint32_t node = 0;
  std::int64_t ended_ms = 0;
  std::string problem{};
};

struct job {
  std::string id{};
  std::string kind{};
  job_state state = job_state::waiting;
  packed input{};
  packed output{};        ///< The result of a completed job, or of a recurring job's last successful run.
  std::string problem{};  ///< The error of the last failed attempt.
  std::int32_t priority = 0;
  std::int64_t due_ms = 0;    ///< The time at which the job may run or, once it is done, expires.
  std::int64_t every_ms = 0;  ///< The period of a recurring job, or 0.
  std::int64_t first_ms = 0;  ///< The first due time, which anchors the schedule of a recurring job.
  std::uint32_t tries = 0;    ///< The number of attempts that have started.
  std::uint32_t tries_max = 0;
  std::uint64_t number = 0;  ///< A sequence number in the order of submission.
  std::uint64_t token = 0;   ///< The fencing token of the last attempt.
  holder runner{};           ///< The runner of the last attempt, and the exchange that assigned it.

  // Version 2
  std::uint8_t crashes = 0;  ///< See crash_policy.hpp.
  // Version 3
  std::string trace{};  ///< The traceparent of the request that submitted the job, unless the job recurs.
  std::vector<failed_attempt> failures{};  ///< The last failed attempts, the oldest first.
};

// -- commands -----------------------------------------------------------------------------------------------

enum class admission : std::uint8_t { taken, known, of_another_kind, full, invalid };
struct submitted {
  admission how = admission::taken;
};

/// Says what a recurring submission does to a recurring job with the same id.
enum class job_update : std::uint8_t {
  none,
  keep_anchor,           ///< It replaces the message, the priority and the period.
  anchor_if_new_period,  ///< It also replaces the anchor, if the period changes.
  move_anchor,
  /// The job is not recurring, and its work has been through one crash. This needs the newest cluster
  /// version.
  after_crash,
};

struct submit {
  using answer = submitted;
  static constexpr bool is_new_work = true;
  std::string id{};
  std::string kind{};
  packed input{};
  std::int64_t now_ms = 0;
  std::int64_t due_ms = 0;
  std::int64_t every_ms = 0;
  std::int32_t priority = 0;

  // Version 2
  job_update update = job_update::none;
  std::vector<std::string> schemas{};
  // Version 3
  std::string trace{};
};

/// Asks for up to `count` jobs of one kind, for a runner's idle workers.
struct want {
  std::string kind{};
  std::uint32_t count = 0;
  std::uint32_t tries_max = 1;
  std::uint32_t running_max = 0;  ///< The cluster-wide limit of concurrent attempts, or 0 for no limit.

  // Version 2
  std::vector<std::string> former_kinds{};
};

/// A `postponed` attempt does not count. Runners report it only with the newest cluster version.
enum class attempt_outcome : std::uint8_t { succeeded, failed, failed_for_good, postponed };
using try_end = attempt_outcome;  ///< Release 0.2.0 used this name.

/// Reports the outcome of one attempt.
struct report {
  std::string id{};
  std::uint64_t token = 0;
  attempt_outcome how = attempt_outcome::succeeded;
  packed output{};
  std::string problem{};
  std::int64_t for_ms = 0;  ///< The retention of the result, or the delay before the next attempt.
};

/// Contains the jobs that an exchange has assigned to its runner.
struct handout {
  bool is_dismissed = false;  ///< The runner was evicted and has lost its jobs. The exchange had no effect.
  std::vector<job> jobs{};

  // Version 2
  std::vector<std::string> schemas{};
  bool has_suspects = false;  ///< A wanted job is due that must run in isolation.
};

/// Renews a runner's lease, reports its results and asks for jobs, all in one command.
struct exchange {
  using answer = handout;
  holder runner{};
  std::int64_t now_ms = 0;
  std::vector<report> reports{};
  std::vector<want> wants{};
  std::vector<holder> silent{};
  bool leaves = false;  ///< The runner stops. Its jobs are requeued, and their attempts do not count.

  // Version 2
  std::uint64_t bytes_max = 0;  ///< The size limit of the table. It is above 0 in version 2.
  std::vector<std::string> schemas{};
  bool may_isolate = false;  ///< The runner's process runs no suspect, so it may get one.
  /// With `leaves`, this means that attempts are still running, so their jobs are requeued only after the
  /// process has exited.
  bool awaits_exit = false;
  // Version 3
  std::uint32_t failures_max = 0;  ///< How many failed attempts a job keeps. It is above 0 in version 3.
};

enum class order : std::uint8_t {
  pause,      ///< Stops assigning jobs of a kind to workers.
  resume,     ///< Resumes a paused kind.
  retry,      ///< Makes a waiting or dead-lettered job ready, and resets its attempt count.
  retry_all,  ///< Retries all dead-lettered jobs of a kind.
  cancel,     ///< Deletes a job in any state.
};

/// Applies an administrative action to the kind or job id in `whom`.
struct steer {
  using answer = std::uint64_t;  ///< The number of kinds or jobs that were changed.
  order what = order::pause;
  std::string whom{};
  std::int64_t now_ms = 0;
};

// -- queries ------------------------------------------------------------------------------------------------

struct outlook {
  bool has_work = false;       ///< An exchange would change the table.
  std::vector<holder> busy{};  ///< The runners that hold jobs.

  // Version 2
  bool has_suspects = false;
  bool is_version_2 = false;
};

/// Polls for work, so that a runner with nothing to report does not write to the log.
struct look {
  using answer = outlook;
  std::int64_t now_ms = 0;
  std::vector<want> wants{};
};

struct listing {
  std::vector<job> jobs{};
  std::string next{};  ///< If this is not empty, more jobs may follow: pass it as list::after.

  // Version 2
  std::vector<std::string> schemas{};
};

struct find {
  using answer = listing;
  std::string id{};
};

/// Lists jobs in the order of their ids.
struct list {
  using answer = listing;
  std::string kind{};       ///< Selects one kind, or all kinds if it is empty.
  std::uint8_t states = 0;  ///< Selects states as a mask of bit_of() values, or all states if it is 0.
  std::string after{};
  std::uint32_t count_max = 100;
};

/// Holds the pause flag of one kind, and its totals since the cluster was created.
struct history {
  bool is_paused = false;
  std::uint64_t done = 0;
  std::uint64_t retries = 0;  ///< Attempts that failed or were lost, and were not the last.
  std::uint64_t late = 0;     ///< Reports that were discarded because their attempt was no longer current.

  // Version 2
  std::uint64_t final_failures = 0;  ///< Last attempts that failed or were lost.
};

struct kind_counts {
  std::uint64_t waiting = 0;
  std::uint64_t ready = 0;
  std::uint64_t running = 0;
  std::uint64_t put_aside = 0;
  history so_far{};

  // Version 2
  std::int64_t oldest_due_ms = 0;  ///< The earliest due time of a waiting or ready job, or 0.
  std::string crashed_job{};       ///< The id of the dead letter with the most crashes, if any has some.
  std::uint8_t crashes = 0;
};

struct counts {
  std::map<std::string, kind_counts> kinds{};

  // Version 2
  std::uint64_t unfinished_bytes = 0;
  std::uint64_t bytes_max = 0;
  std::int64_t last_eviction_ms = 0;
};

struct count {
  using answer = counts;
};

/// The persistent state of a job_table.
struct records {
  large_map<std::string, job> jobs{};  ///< Maps ids to jobs. The field job::id is left empty here.
  std::map<std::string, history> kinds{};
  lease_table roll{};
  std::uint64_t numbers = 0;  ///< The last value that was used as a job number or token.

  // Version 2
  std::uint64_t bytes_max = 0;  ///< The rules of version 2 apply once this is set.
  schema_store schemas{};
  std::set<std::uint64_t> exiting_runners{};
  std::int64_t last_eviction_ms = 0;  ///< The last time that a finished job was deleted early to make room.
  // Version 3
  std::uint32_t failures_max = 0;
  // Version 4
  migration::progress migration_progress{};
};

/// Carries jobs to another table. The last page also has all other records.
struct job_page {
  using answer = migration::progress;
  migration::position from{};
  migration::position to{};
  bool is_last = false;
  records content{};
};

}  // namespace bulwark::consensus::jobs
