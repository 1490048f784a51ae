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
#include "bulwark/consensus/core/schema_store.hpp"

/// What a job_table holds, is told and answers. All of it stands in logs and snapshots: fields and
/// enumerators are only ever appended. Times are milliseconds since 1970 by the clock of who sent the
/// message. The fields of version 2 are dropped until all members know them.
namespace bulwark::consensus::jobs {

inline constexpr std::size_t id_bytes_max = 255;
inline constexpr std::size_t value_bytes_max = 256u << 10;  ///< of a job's message, and of its result
inline constexpr std::size_t problem_bytes_max = 1024;
inline constexpr std::size_t done_input_bytes_max =
    4096;  ///< A larger message is dropped when its job is done.

enum class job_state : std::uint8_t {
  waiting,  ///< for its time, or for its next try
  ready,    ///< for a worker
  running,
  done,
  put_aside,  ///< it failed for good, and stays until it is retried or cancelled
};
[[nodiscard]] const char* to_string(job_state state) noexcept;
[[nodiscard]] constexpr std::uint8_t bit_of(job_state state) noexcept {
  return 1u << static_cast<unsigned>(state);
}

struct job {
  std::string id{};
  std::string kind{};
  job_state state = job_state::waiting;
  packed input{};
  packed output{};        ///< once it is done; of one that recurs, of its last run that went well
  std::string problem{};  ///< of the last try that failed
  std::int32_t priority = 0;
  std::int64_t due_ms = 0;    ///< when it may run; once it is done, when it is forgotten
  std::int64_t every_ms = 0;  ///< above 0: it recurs
  std::int64_t first_ms = 0;  ///< when it was due at first
  std::uint32_t tries = 0;    ///< that have begun
  std::uint32_t tries_max = 0;
  std::uint64_t number = 0;  ///< in the order of submission
  std::uint64_t token = 0;   ///< of its last try
  holder runner{};           ///< who got that, and in which turn

  // Version 2
  std::uint8_t crashes = 0;  ///< See crash_policy.hpp.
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
};

struct submit {
  using answer = submitted;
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
};

/// What a runner has room for.
struct want {
  std::string kind{};
  std::uint32_t count = 0;
  std::uint32_t tries_max = 1;
  std::uint32_t running_max = 0;  ///< in the whole cluster; 0: any number

  // Version 2
  std::vector<std::string> former_kinds{};
};

enum class attempt_outcome : std::uint8_t { succeeded, failed, failed_for_good };
using try_end = attempt_outcome;  ///< Release 0.2.0 used this name.

struct report {
  std::string id{};
  std::uint64_t token = 0;
  attempt_outcome how = attempt_outcome::succeeded;
  packed output{};
  std::string problem{};
  std::int64_t for_ms = 0;  ///< how long it is remembered, or waits for its next try
};

struct handout {
  bool is_dismissed = false;  ///< nothing was done: its jobs have gone to others
  std::vector<job> jobs{};

  // Version 2
  std::vector<std::string> schemas{};
  bool has_suspects = false;  ///< A wanted job is due that must run in isolation.
};

/// All that a runner has to say, at once.
struct exchange {
  using answer = handout;
  holder runner{};
  std::int64_t now_ms = 0;
  std::vector<report> reports{};
  std::vector<want> wants{};
  std::vector<holder> silent{};
  bool leaves = false;  ///< what it still holds goes back, and that try does not count

  // Version 2
  std::uint64_t bytes_max = 0;  ///< The limit of the board. It is above 0 in version 2.
  std::vector<std::string> schemas{};
  bool may_isolate = false;  ///< The runner's process runs no suspect, so it may get one.
  /// Goes with `leaves`: attempts are still running, so their jobs go back only once the process has exited.
  bool awaits_exit = false;
};

enum class order : std::uint8_t {
  pause,      ///< of a kind: none is handed out
  resume,     ///< of a kind
  retry,      ///< of a job that waits or was put aside: it is ready, with all its tries
  retry_all,  ///< of a kind: the same for all that were put aside
  cancel,     ///< of a job in any state: it is forgotten
};

struct steer {
  using answer = std::uint64_t;  ///< how many kinds or jobs were changed
  order what = order::pause;
  std::string whom{};
  std::int64_t now_ms = 0;
};

// -- queries ------------------------------------------------------------------------------------------------

struct outlook {
  bool has_work = false;       ///< an exchange would change something
  std::vector<holder> busy{};  ///< runners that hold jobs

  // Version 2
  bool has_suspects = false;
  bool is_version_2 = false;
};

/// For a runner that has nothing to report, and so writes nothing to the log.
struct look {
  using answer = outlook;
  std::int64_t now_ms = 0;
  std::vector<want> wants{};
};

struct listing {
  std::vector<job> jobs{};
  std::string next{};  ///< for `after`, unless empty: there may be more

  // Version 2
  std::vector<std::string> schemas{};
};

struct find {
  using answer = listing;
  std::string id{};
};

/// By their ids.
struct list {
  using answer = listing;
  std::string kind{};       ///< empty: any
  std::uint8_t states = 0;  ///< a sum of bit_of(); 0: any
  std::string after{};
  std::uint32_t count_max = 100;
};

/// Of one kind, since the cluster began.
struct history {
  bool is_paused = false;
  std::uint64_t done = 0;
  std::uint64_t retries = 0;  ///< tries that failed or were lost, and were not the last
  std::uint64_t late = 0;     ///< reports of tries that did not count any more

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

/// What is saved of a board.
struct records {
  large_map<std::string, job> jobs{};  ///< by id, which the job itself does not repeat here
  std::map<std::string, history> kinds{};
  lease_table roll{};
  std::uint64_t numbers = 0;  ///< the last one of a job or a token

  // Version 2
  std::uint64_t bytes_max = 0;  ///< The rules of version 2 apply once this is set.
  schema_store schemas{};
  std::set<std::uint64_t> exiting_runners{};
  std::int64_t last_eviction_ms = 0;  ///< When a finished job was last forgotten early, to make room.
};

}  // namespace bulwark::consensus::jobs
