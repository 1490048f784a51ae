// SPDX-License-Identifier: BSD-3-Clause
#include "backup/group_replay.hpp"

#include "backup/first_rows.hpp"
#include "bulwark/consensus/group_machine.hpp"
#include "bulwark/consensus/node_branches.hpp"
#include "core/rows/backup_frames.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/rows/row_pages.hpp"
#include "jobs/hosted_jobs.hpp"
#include "migration/split_machine.hpp"
#include "migration/table_hooks.hpp"
#include "node/member_children.hpp"
#include "placement/control_machine.hpp"
#include "storage/stored_rows.hpp"

namespace bulwark::consensus {

namespace {

constexpr std::size_t replay_change_bytes = 64u << 20, replay_piece_bytes = 1u << 20;

void require_replayable(bool holds, const std::string& subject) {
  if (!holds)
    throw log_failure{log_error::failed, "this program cannot read " + subject +
                                             "; restore with the program that the cluster ran at that time"};
}

}  // namespace

/// Gives the tables their rows as a replica does, but commits them in the caller's thread.
class replayed_rows final : public rows::row_access {
 public:
  explicit replayed_rows(const rows::row_location& location) : location_{location} {
    first_.emplace(location);
  }

  void load_page(std::string_view page) { rows::write_page(page, first_.value()); }
  void finish_loading(bool has_rows) {
    if (has_rows) first_.value().finish();
    first_.reset();
    stored_.emplace(location_, pending_);
    require_replayable(pending_->restore(has_rows ? rows::first_rows_slot : slot::none),
                       "the rows of a base");
  }

  void begin_slot(slot at) { pending_->begin_slot(current_slot_ = at); }
  void end_slot() {
    pending_->end_slot();
    pending_->on_logged(current_slot_);
    while (pending_->next_to_commit()) stored_.value().write_next();
  }

  /// Returns null if the group has never had a row.
  [[nodiscard]] std::shared_ptr<const rows::row_view> view() const {
    return pending_->last_changed() == slot::none ? nullptr : pending_->view();
  }
  [[nodiscard]] bool has_skipped() const { return has_skipped_; }

  rows::row_sink& changes() override { return *pending_; }
  [[nodiscard]] slot current_slot() const override { return current_slot_; }
  void commit_soon() override {}
  void note_skipped_command() override { has_skipped_ = true; }
  bool defer(std::function<bytes(const rows::row_view&)> /*answer*/) override { return false; }
  [[nodiscard]] std::shared_ptr<const rows::row_port> port() const override { return port_; }

 private:
  const rows::row_location location_;
  const std::shared_ptr<rows::row_port> port_ = std::make_shared<rows::row_port>();
  const std::shared_ptr<rows::pending_rows> pending_ =
      std::make_shared<rows::pending_rows>(std::make_shared<rows::change_budget>(replay_change_bytes));
  std::optional<partitions::first_rows> first_;
  std::optional<rows::stored_rows> stored_;
  slot current_slot_{};
  bool has_skipped_ = false;
};

/// Has the same layers of machines as a replica of the group.
class group_replay::replica {
 public:
  replica(const replay_program& program, bool is_root, const rows::row_location& scratch)
      : own_rows{scratch} {
    const auto build = [&](state_hooks hooks) {
      return is_root ? build_root(program, std::move(hooks)) : build_partition(std::move(hooks));
    };
    machine = splits::with_splits(build,
                                  rows::hooks_for_tables(own_rows, std::make_shared<rows::storage_status>(0)),
                                  own_rows, {is_root, [](const splits::split_state&) {}});
    restorer = machine->begin_restore();
  }

  /// A state that has missed a command must not become the beginning of a cluster.
  void require_understood() const {
    for (const auto& [name, state] : states->machines())
      require_replayable(state->understands(), "the replicated state \"" + name + '"');
    require_replayable(machine->understands() && !own_rows.has_skipped(), "a command in the log");
  }

  replayed_rows own_rows;
  const std::shared_ptr<member_board> board = std::make_shared<member_board>(0, nullptr);
  named_machines* states = nullptr;
  std::unique_ptr<state_machine> machine;
  std::unique_ptr<state_restorer> restorer;
  bool has_rows = false;
  rows::backup_splitter base{
      {[this] { has_rows = true; },
       [this](std::string_view piece) { require_replayable(restorer->take(piece), "the state in a base"); },
       [this](std::string_view page) { own_rows.load_page(page); }}};

 private:
  /// The hooks adopt the library's tables, whether the program declares them or not.
  std::unique_ptr<state_machine> with_states(std::unique_ptr<state_machine> service,
                                             const std::vector<replicated_state>& declared,
                                             state_hooks hooks) {
    std::map<std::string, named_machines::factory> factories;
    for (const auto& state : declared)
      if (!rows::may_have_rows(state.name)) factories.emplace(state.name, state.machine);
    auto made = std::make_unique<named_machines>(std::move(service), std::move(factories),
                                                 named_machines::observer{}, wire_bytes_max,
                                                 unclaimed_backlog_bytes_max, nullptr, std::move(hooks));
    states = made.get();
    return made;
  }

  std::unique_ptr<state_machine> build_root(const replay_program& program, state_hooks hooks) {
    const auto ignore = [](const auto&) {};
    auto service = placement::with_layout(program.make_service ? program.make_service(board) : no_service(),
                                          {ignore, ignore, ignore});
    return std::make_unique<group_machine>(with_states(std::move(service), program.states, std::move(hooks)),
                                           board);
  }

  std::unique_ptr<state_machine> build_partition(state_hooks hooks) {
    return placement::with_pauses(with_states(no_service(), {}, std::move(hooks)), {}, [](std::uint64_t) {});
  }
};

group_replay::group_replay(const replay_program& program, std::uint32_t group,
                           const rows::row_location& scratch)
    : replica_{std::make_unique<replica>(program, group == placement::root_index, scratch)} {}

group_replay::~group_replay() = default;

void group_replay::load(std::string_view piece_of_base) {
  require_replayable(replica_->base.take(piece_of_base), "a base");
}

void group_replay::finish_loading() {
  require_replayable(replica_->base.finish() && std::exchange(replica_->restorer, nullptr)->finish(),
                     "a base");
  replica_->own_rows.finish_loading(replica_->has_rows);
}

void group_replay::apply(slot at, const std::vector<std::string_view>& commands) {
  replica_->own_rows.begin_slot(at);
  for (const auto payload : commands) replica_->machine->apply(bytes{payload});
  replica_->own_rows.end_slot();
}

bytes group_replay::query(const bytes& question) const { return replica_->machine->query(question); }

void group_replay::raise_job_tokens(const std::function<std::uint64_t(std::uint64_t)>& raised) {
  for (const auto& [name, state] : replica_->states->machines())
    if (auto* const table = jobs::jobs_in(*state)) table->kept.numbers = raised(table->kept.numbers);
}

std::uint64_t group_replay::last_name_token() const {
  const auto members = replica_->board->as_applied();
  return members ? members->names().last_token() : 0;
}

void group_replay::write_backup(const piece_sink& write) {
  replica_->require_understood();
  const auto view = replica_->own_rows.view();
  auto state = replica_->machine->begin_backup();
  require_replayable(state != nullptr, "a replicated state with many commands, which it does not declare");
  if (view) state = rows::frame_state(std::move(state));
  for (bool has_more = true; has_more;) {
    bytes piece;
    has_more = state->next(replay_piece_bytes, piece);
    write(piece);
  }
  for (std::optional<std::string> next = ""; view && next;) {
    auto page = rows::read_page(*view, {*next, std::string{rows::ordinary_names_end}}, replay_piece_bytes);
    next = std::move(page.next);
    write(rows::frame_rows(page.data));
  }
}

}  // namespace bulwark::consensus
