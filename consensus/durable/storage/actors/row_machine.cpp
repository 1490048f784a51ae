// SPDX-License-Identifier: BSD-3-Clause
#include "row_machine.hpp"

#include <caf/all.hpp>

#include "core/rows/backup_frames.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/rows/row_pages.hpp"
#include "core/rows/row_snapshot.hpp"
#include "replica/disk_machine.hpp"
#include "row_actor.hpp"

namespace bulwark::consensus::rows {

namespace {

/// Gives all rows page by page, each as `encode` returns it.
disk_read pages_of(std::shared_ptr<const row_view> view, bytes (*encode)(std::string_view page)) {
  constexpr std::size_t page_bytes = 1u << 20;
  const auto position = std::make_shared<std::optional<std::string>>("");
  return {[position, view = std::move(view), encode] {
    if (!*position) return bytes{};
    auto page = read_page(*view, {**position, std::string{ordinary_names_end}}, page_bytes);
    *position = std::move(page.next);
    return encode(page.data);
  }};
}

/// Verifies one file with each page, and those that are left before the end.
disk_read with_verified_files(disk_read pages, std::shared_ptr<const row_database> database) {
  if (!database) return pages;
  const auto files = std::make_shared<std::optional<std::vector<std::string>>>();
  return {[files, pages = std::move(pages), database = std::move(database)] {
    auto& left = *files ? **files : files->emplace(database->list_files());
    auto page = pages.read();
    while (!left.empty()) {
      database->verify_file(left.back());
      left.pop_back();
      if (!page.empty()) break;
    }
    return page;
  }};
}

class row_machine final : public disk_machine, public row_access {
 public:
  row_machine(row_settings settings, const row_service_factory& make_service)
      : context_{std::make_shared<row_context>(std::move(settings))}, service_{make_service(*this)} {}

  void start(caf::actor_system& system, const caf::actor& log) override {
    context_->log = log;
    actor_ = spawn_row_actor(system, context_);
    port_->open(context_->pending, actor_);
  }
  void stop() override {
    // The next incarnation needs the database, however long this object exists. A view would keep it open.
    deferred_ = {};
    pieces_ = {};
    port_->close();
    context_.reset();
    caf::anon_send_exit(std::exchange(actor_, {}), caf::exit_reason::user_shutdown);
  }
  caf::actor disk_actor() const override { return actor_; }

  // -- commands

  void stamp(bytes& command) override { service_->stamp(command); }
  bool may_take_long(std::string_view payload) const override { return service_->may_take_long(payload); }
  bool understands() const override { return service_->understands() && !(context_ && pending().has_gap()); }
  row_sink& changes() override { return pending(); }
  slot current_slot() const override { return current_slot_; }
  void commit_soon() override { pending().commit_soon(); }
  void note_skipped_command() override { pending().stop_recording(); }

  void begin_slot(slot at) override { pending().begin_slot(current_slot_ = at); }
  bytes apply(const bytes& command) override {
    context_->applied_bytes += command.size();
    return service_->apply(command);
  }
  void end_slot() override {
    pending().end_slot();
    announce_changes();
  }
  void on_logged(slot chosen) override {
    pending().on_logged(chosen);
    announce_changes();
  }
  void on_peer_position(node_id peer, slot chosen, instant now) override {
    context_->with_positions([=](peer_positions& peers) { peers.on_peer(peer, chosen, now); });
  }
  bool is_backlogged() const override { return pending().is_backlogged(); }

  // -- queries

  bytes query(const bytes& question) const override { return service_->query(question); }
  bool defer(std::function<bytes(const row_view&)> answer) override {
    auto view = port_->view();
    if (!view) return false;
    deferred_.read = [answer = std::move(answer), view = std::move(view)] { return answer(*view); };
    return true;
  }
  std::shared_ptr<const row_port> port() const override { return port_; }
  disk_read take_deferred_query() override { return std::exchange(deferred_, {}); }

  // -- snapshots

  std::unique_ptr<state_cursor> begin_save() override {
    pending().begin_snapshot();
    announce_changes();
    if (pending().last_changed() == slot::none) return service_->begin_save();
    return save_behind(row_snapshot_header(pending().last_changed()), service_->begin_save());
  }

  std::unique_ptr<state_restorer> begin_restore() override {
    const auto take_own = [this](std::optional<std::string_view> own) {
      if (own && own->size() != sizeof(slot)) return false;
      const auto needed = own ? wire_reader{*own}.take<slot>() : slot::none;
      context_->snapshot_needs = needed;
      if (pending().restore(needed)) return true;
      pending().lose(context_->settings.location.path.string() +
                     ": rows are missing, because the snapshot needs those of slot " +
                     std::to_string(number(needed)) + " and the database has those of slot " +
                     std::to_string(number(pending().stored().at)));
      caf::anon_send(actor_, rows_lost{});
      return pending().restore(needed);
    };
    return restore_behind(row_snapshot_mark, service_->begin_restore(), take_own, [] {});
  }

  std::unique_ptr<state_cursor> begin_backup() override { return with_rows(service_->begin_backup()); }
  std::unique_ptr<state_cursor> begin_base() override {
    return understands() ? with_rows(service_->begin_save()) : nullptr;
  }

  std::unique_ptr<state_cursor> begin_comparison() override {
    if (pending().last_changed() == slot::none) return service_->begin_comparison();
    auto state = before_rows(service_->begin_comparison(), [](std::string_view page) { return bytes{page}; });
    if (state) pieces_ = with_verified_files(std::move(pieces_), pending().stored().database);
    return state;
  }

  disk_read take_disk_pieces() override { return std::exchange(pieces_, {}); }

 private:
  [[nodiscard]] pending_rows& pending() const { return *context_->pending; }

  std::unique_ptr<state_cursor> with_rows(std::unique_ptr<state_cursor> state) {
    if (pending().last_changed() == slot::none) return state;
    return before_rows(frame_state(std::move(state)), frame_rows);
  }

  /// Lets the rows of this moment follow the state. Returns null while they are ahead of the replica.
  std::unique_ptr<state_cursor> before_rows(std::unique_ptr<state_cursor> state,
                                            bytes (*encode)(std::string_view page)) {
    auto view = pending().view();
    if (!state || !view) return nullptr;
    pieces_ = pages_of(std::move(view), encode);
    return state;
  }

  void announce_changes() {
    const auto frozen = pending().next_to_commit();
    if (frozen && announced_.exchange(frozen->last) != frozen->last) caf::anon_send(actor_, changes_frozen{});
  }

  std::shared_ptr<row_context> context_;
  const std::shared_ptr<row_port> port_ = std::make_shared<row_port>();
  const std::unique_ptr<state_machine> service_;
  caf::actor actor_;
  slot current_slot_{};
  std::atomic<slot> announced_{};
  disk_read deferred_, pieces_;
};

}  // namespace

std::unique_ptr<state_machine> make_row_machine(row_settings settings,
                                                const row_service_factory& make_service) {
  return std::make_unique<row_machine>(std::move(settings), make_service);
}

}  // namespace bulwark::consensus::rows
