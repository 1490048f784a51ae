// SPDX-License-Identifier: BSD-3-Clause
#include "row_machine.hpp"

#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/core/saved_header.hpp"
#include "bulwark/consensus/core/wire.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/rows/row_pages.hpp"
#include "replica/disk_machine.hpp"
#include "row_actor.hpp"

namespace bulwark::consensus::rows {

namespace {

constexpr char saved_rows_mark = static_cast<char>(0xf9);
constexpr long deferred_queries_max = 1024;
constexpr std::size_t compared_piece_bytes = 1u << 20;

class row_machine final : public disk_machine, public row_access {
 public:
  row_machine(row_settings settings, const row_service_factory& make_service)
      : context_{std::make_shared<row_context>(std::move(settings))}, service_{make_service(*this)} {}

  void start(caf::actor_system& system, const caf::actor& log) override {
    context_->log = log;
    actor_ = spawn_row_actor(system, context_);
  }
  void stop() override {
    // The next incarnation needs the database, however long this object exists. A view would keep it open.
    deferred_ = {};
    compared_.reset();
    context_.reset();
    caf::anon_send_exit(std::exchange(actor_, {}), caf::exit_reason::user_shutdown);
  }
  caf::actor disk_actor() const override { return actor_; }

  // -- commands

  void stamp(bytes& command) override { service_->stamp(command); }
  bool may_take_long(std::string_view payload) const override { return service_->may_take_long(payload); }
  bool understands() const override { return service_->understands(); }
  row_sink& changes() override { return pending(); }

  void begin_slot(slot at) override { pending().begin_slot(at); }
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
  bool is_backlogged() const override { return pending().is_backlogged(); }

  // -- queries

  bytes query(const bytes& question) const override { return service_->query(question); }
  bool defer(std::function<bytes(const row_view&)> answer) override {
    if (query_ticket_.use_count() > deferred_queries_max) return false;
    auto view = pending().view();
    if (!view) return false;
    deferred_.read = [answer = std::move(answer), view = std::move(view), ticket = query_ticket_] {
      return answer(*view);
    };
    return true;
  }
  disk_read take_deferred_query() override { return std::exchange(deferred_, {}); }

  // -- snapshots

  std::unique_ptr<state_cursor> begin_save() override {
    pending().begin_snapshot();
    announce_changes();
    if (pending().last_changed() == slot::none) return service_->begin_save();
    bytes own;
    wire_writer{own}.write(pending().last_changed());
    return save_behind(saved_header(saved_rows_mark, own), service_->begin_save());
  }

  std::unique_ptr<state_restorer> begin_restore() override {
    const auto take_own = [this](std::optional<std::string_view> own) {
      if (own && own->size() != sizeof(slot)) return false;
      const auto needed = own ? wire_reader{*own}.take<slot>() : slot::none;
      if (pending().restore(needed)) return true;
      spdlog::error(
          "{}: rows are missing, because the snapshot needs those of slot {} and the database has those of "
          "slot {}",
          context_->settings.location.path.string(), number(needed), number(pending().stored().at));
      return false;
    };
    return restore_behind(saved_rows_mark, service_->begin_restore(), take_own, [] {});
  }

  /// The format of backups has no place for rows, so a state with rows refuses to be backed up.
  std::unique_ptr<state_cursor> begin_backup() override {
    return pending().last_changed() == slot::none ? service_->begin_backup() : nullptr;
  }

  std::unique_ptr<state_cursor> begin_comparison() override {
    compared_ = pending().view();
    auto cursor = compared_ ? service_->begin_comparison() : nullptr;
    if (!cursor) compared_.reset();
    return cursor;
  }

  disk_read begin_disk_comparison() override {
    const auto position = std::make_shared<std::optional<std::string>>("");
    return {[position, view = std::exchange(compared_, nullptr)] {
      if (!*position) return bytes{};
      auto page = read_page(*view, {**position, std::string{ordinary_names_end}}, compared_piece_bytes);
      *position = std::move(page.next);
      return std::move(page.data);
    }};
  }

 private:
  [[nodiscard]] pending_rows& pending() const { return *context_->pending; }

  void announce_changes() {
    const auto frozen = pending().next_to_commit();
    if (frozen && announced_.exchange(frozen->last) != frozen->last) caf::anon_send(actor_, changes_frozen{});
  }

  std::shared_ptr<row_context> context_;
  const std::unique_ptr<state_machine> service_;
  caf::actor actor_;
  std::atomic<slot> announced_{};
  disk_read deferred_;
  std::shared_ptr<const row_view> compared_;
  /// Each deferred query holds a copy of this.
  const std::shared_ptr<const int> query_ticket_ = std::make_shared<int>();
};

}  // namespace

std::unique_ptr<state_machine> make_row_machine(row_settings settings,
                                                const row_service_factory& make_service) {
  return std::make_unique<row_machine>(std::move(settings), make_service);
}

}  // namespace bulwark::consensus::rows
