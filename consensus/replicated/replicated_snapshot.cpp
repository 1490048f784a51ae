// SPDX-License-Identifier: BSD-3-Clause
// Saves and restores a replicated_machine.

#include <chrono>
#include <utility>

#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/core/state_pieces.hpp"
#include "bulwark/consensus/core/wire.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::uint8_t plain_snapshot = 1;
constexpr std::uint8_t snapshot_with_layout = 2;  ///< This version includes the layout of the state.
constexpr std::uint8_t snapshot_with_schema = 3;

constexpr std::chrono::milliseconds slow_save_threshold{100};

void report_save_time(const std::string& type, std::chrono::milliseconds time) {
  const node_warning warning{"slow-snapshot/" + type, warning_level::note,
                             "saving the replicated state of type " + type + " delayed all requests by " +
                                 std::to_string(time.count()) +
                                 " ms; keep large data in a keyed service, which is saved incrementally"};
  if (time < slow_save_threshold)
    process_warnings().clear(warning.about);
  else if (process_warnings().warn(warning))
    spdlog::warn("{}", warning.text);
}

}  // namespace

struct replicated_machine_base::saved_parts {
  std::uint64_t log_time_ms = 0;
  state_forms agreed{};
  std::string_view sessions{};
  std::string_view state{};
};

std::optional<replicated_machine_base::saved_parts> replicated_machine_base::read_saved(
    std::string_view saved) {
  wire_reader in{saved};
  std::uint8_t version = 0;
  saved_parts parts;
  if (!in.get(version) || version < plain_snapshot || version > snapshot_with_schema) return std::nullopt;
  if (!in.get(parts.log_time_ms)) return std::nullopt;
  if (std::string_view forms; version != plain_snapshot) {
    if (!in.get_bytes(forms)) return std::nullopt;
    parts.agreed = state_forms{forms};
    if (!parts.agreed) return std::nullopt;
  }
  if (!in.get_bytes(parts.sessions)) return std::nullopt;
  parts.state = saved.substr(saved.size() - in.left());
  return parts;
}

const form_part* replicated_machine_base::state_form_under(const state_forms& agreed) const {
  if (agreed) return &agreed.state();
  return baseline_ ? &baseline_.state() : nullptr;
}

std::optional<bytes> replicated_machine_base::save_header() const {
  if (!understands_) return std::nullopt;
  bytes sessions;
  sessions_.save(sessions);
  if (sessions.size() > wire_bytes_max) {  // Client names can have any length.
    spdlog::error("the sessions of a replicated state take {} bytes; expected at most {} in a snapshot",
                  sessions.size(), wire_bytes_max);
    return std::nullopt;
  }
  bytes saved;
  wire_writer out{saved};
  if (!agreed_)
    out.write(plain_snapshot, log_time_ms_);
  else if (agreed_.schema().empty())
    out.write(snapshot_with_layout, log_time_ms_, agreed_.text());
  else
    out.write(snapshot_with_schema, log_time_ms_, agreed_.schema());
  out.put_bytes(sessions);
  return saved;
}

std::optional<bytes> replicated_machine_base::save() const {
  auto saved = save_header();
  if (saved) save_state(*saved, state_form_under(agreed_));
  return saved;
}

std::unique_ptr<state_cursor> replicated_machine_base::begin_save() {
  if (!baseline_) {
    const auto start = steady_now();
    auto cursor = state_machine::begin_save();
    report_save_time(std::string{own_forms().state().type},
                     std::chrono::floor<std::chrono::milliseconds>(steady_now() - start));
    return cursor;
  }
  auto header = save_header();
  if (!header) return nullptr;
  auto pieces = std::make_unique<cursor_chain>();
  pieces->add(*std::move(header));
  pieces->add(begin_save_state(*state_form_under(agreed_)));
  return pieces;
}

bool replicated_machine_base::can_read(const saved_parts& parts) const {
  return !parts.agreed ||
         (own_forms().covers(parts.agreed) && own_forms().conflict_with(parts.agreed).empty());
}

bool replicated_machine_base::restore(std::string_view saved) {
  const auto parts = read_saved(saved);
  session_table sessions;
  if (!parts || !can_read(*parts) || !sessions.restore(parts->sessions) ||
      !restore_state(parts->state, state_form_under(parts->agreed)))
    return false;
  finish_restore(*parts, std::move(sessions));
  return true;
}

void replicated_machine_base::finish_restore(const saved_parts& parts, session_table sessions) {
  sessions_ = std::move(sessions);
  log_time_ms_ = parts.log_time_ms;
  unconfirmed_since_.reset();
  is_untouched_ = false;
  agreed_ = parts.agreed;
  conflict_.clear();
  handover_ = {};
  understands_ = true;
  publish_status();
}

/// Accepts a snapshot that this program cannot read. The log has verified the checksums, so such a snapshot
/// is not corrupt, but was written by another release.
class replicated_machine_base::lenient_restorer final : public state_restorer {
 public:
  explicit lenient_restorer(replicated_machine_base& machine) : machine_{machine} {}

  bool take(std::string_view piece) override {
    if (state_) return state_->take(piece);
    saved_ += piece;
    if (!machine_.baseline_ || header_) return true;
    header_ = read_saved(saved_);
    if (!header_ || !machine_.can_read(*header_)) return true;
    state_ = machine_.begin_restore_state(*machine_.state_form_under(header_->agreed));
    return sessions_.restore(header_->sessions) && state_->take(header_->state);
  }

  bool finish() override {
    if (state_) {
      if (!state_->finish()) return false;
      machine_.finish_restore(*header_, std::move(sessions_));
      return true;
    }
    if (machine_.restore(saved_)) return true;
    if (saved_.empty()) return false;
    machine_.mark_unreadable(saved_);
    return true;
  }

 private:
  replicated_machine_base& machine_;
  bytes saved_;
  // The rest is only used for a state that is restored piece by piece.
  std::optional<saved_parts> header_;
  session_table sessions_;
  std::unique_ptr<state_restorer> state_;
};

std::unique_ptr<state_restorer> replicated_machine_base::begin_restore() {
  return std::make_unique<lenient_restorer>(*this);
}

void replicated_machine_base::mark_unreadable(std::string_view saved) {
  const auto parts = read_saved(saved);
  agreed_ = parts ? parts->agreed : state_forms{};
  conflict_.clear();
  if (agreed_ && !agreed_.schema().empty()) conflict_ = own_forms().conflict_with(agreed_);
  handover_ = {};
  understands_ = false;
  spdlog::error(
      "this program cannot read a replicated state of {} bytes, which a newer program saved. This member "
      "keeps voting, but answers no requests until it is started with a program that can read the state",
      saved.size());
  publish_status();
}

}  // namespace bulwark::consensus
