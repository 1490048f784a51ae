// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "acceptor.hpp"
#include "bulwark/actors/core/send_window.hpp"
#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/replica.hpp"
#include "open_question.hpp"
#include "output.hpp"
#include "roster.hpp"
#include "slot_log.hpp"
#include "snapshots.hpp"

namespace bulwark::consensus {

/// Asks those who know more of the log for it, one at a time and piece by piece.
class learner {
 public:
  learner(const replica_options& options, const roster& group, slot_log& log, acceptor& own,
          delivery_probes& probes, output& out)
      : options_{options},
        roster_{group},
        log_{log},
        acceptor_{own},
        probes_{probes},
        out_{out},
        known_(node_set::capacity) {}

  /// The member knows the log up to there. It is asked at once if it is `urgent`, else if this replica does
  /// not get there with what its leader has sent so far.
  void hint(std::size_t member, slot chosen, bool urgent);
  void on_learned(std::size_t from, const learned& what);
  /// It has no log that far back: a snapshot is on its way instead.
  void on_snapshot(std::size_t from, slot chosen);
  /// What the last one that was asked gave is of no use.
  void ask_another();
  /// Somebody knows more of the log.
  [[nodiscard]] bool is_behind() const { return target_ > log_.chosen(); }
  /// A member was asked, and its answer is not known to be lost.
  [[nodiscard]] bool awaits_answer() const { return question_.has_value(); }
  /// Asks, if there is something to ask and somebody alive to be asked. `leader` is the one that is followed.
  void advance(const node_set& alive, std::optional<std::size_t> leader, instant now);
  /// The index means another node from now on.
  void forget(std::size_t index) { known_[index] = {}; }

 private:
  /// The log was known to be chosen up to `target` at some time.
  struct lag {
    slot target;
    instant since;
    delivery_probes::mark mark;
  };

  [[nodiscard]] bool has_missed_slots(std::optional<std::size_t> leader, instant now);
  [[nodiscard]] std::optional<std::size_t> choose_source(const node_set& alive) const;

  const replica_options& options_;
  const roster& roster_;
  slot_log& log_;
  acceptor& acceptor_;
  delivery_probes& probes_;
  output& out_;

  std::vector<slot> known_;  ///< by member: how far it knows the log
  slot target_{};            ///< the highest of them
  slot urgent_{};            ///< up to here there is no point in waiting
  std::optional<lag> lag_;
  std::size_t source_ = 0;  ///< asked last
  std::optional<open_question> question_;
  std::deque<std::uint64_t> unwritten_;  ///< The numbers of the writes of recent answers.
};

/// Answers those who lag: from memory, from the store, or with a snapshot.
class teacher {
 public:
  teacher(const replica_options& options, const roster& group, const slot_log& log, snapshot_giver& snapshots,
          output& out)
      : options_{options},
        roster_{group},
        log_{log},
        snapshots_{snapshots},
        out_{out},
        fetching_(node_set::capacity) {}

  void on_learn(std::size_t from, const learn& what, instant now);
  void on_fetched(std::size_t peer, std::vector<chosen_entry> entries, instant now);
  [[nodiscard]] bool is_fetching_for(std::size_t peer) const { return fetching_[peer]; }
  /// The index means another node from now on.
  void forget(std::size_t index) { fetching_[index] = false; }

 private:
  /// Other messages to a member wait behind an answer, so its size follows the member's pace.
  struct pace {
    send_window window;
    slot continues_at{};
    std::size_t answer_bytes = 0;
    instant answered_at{};
  };

  [[nodiscard]] std::size_t answer_bytes_max(std::size_t peer, slot first, instant now);
  void send_answer(std::size_t peer, std::vector<chosen_entry> entries, instant now);

  std::map<std::size_t, pace> paces_;
  const replica_options& options_;
  const roster& roster_;
  const slot_log& log_;
  snapshot_giver& snapshots_;
  output& out_;
  std::vector<bool> fetching_;  ///< by member: a fetch for it is open
};

}  // namespace bulwark::consensus
