// SPDX-License-Identifier: BSD-3-Clause
#include "response_table.hpp"

#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/large_state.hpp"

namespace bulwark::consensus::responses {

namespace {

/// These are the newest layouts that the first cluster version allows.
constexpr std::string_view version_3_layouts =
    "(((s8s81888)(84s88818[<ss>])(s(84s88818[<ss>])s)1)()([<s(84s88818[<ss>])>][<8s>]8([<s(84s88818[<ss>])>]"
    "8s)"
    "88))";
/// One command may advance the log time by this much.
constexpr std::int64_t log_time_step_ms = 60'000;
constexpr std::size_t archived_bytes_per_request = 512u << 10;
constexpr std::size_t swept_per_request = 8, swept_when_full = 1024;
/// The other half of a state's sessions is reserved for the application.
constexpr std::uint64_t sessions_trusted = session_limits{}.sessions_max / 2;

void forget_answer(stored_responses& state, std::map<std::string, given_answer>::iterator entry) {
  state.by_key.before_change(entry->first);
  state.by_place.before_change(entry->second.place);
  state.bytes -= entry->second.body.size();
  state.by_place.erase(entry->second.place);
  state.by_key.erase(entry);
}

void evict_oldest_answers(stored_responses& state) {
  while (state.by_key.size() > stored_responses::count_max || state.bytes > stored_responses::bytes_max)
    forget_answer(state, state.by_key.find(state.by_place.begin()->second));
}

given_answer begin_in_version_1(stored_responses& state, const begin_once& request) {
  given_answer begun{.attempt = request.attempt,
                     .place = state.by_place.empty() ? 0 : state.by_place.rbegin()->first + 1};
  state.by_key.before_change(request.key);
  state.by_place.before_change(begun.place);
  state.by_key[request.key] = begun;
  state.by_place[begun.place] = request.key;
  evict_oldest_answers(state);
  return begun;
}

void put_answer(stored_responses& state, const std::string& id, given_answer entry) {
  entry.position = state.archive.advance(state.by_id.weight(id, entry));
  state.by_id.put(id, std::move(entry));
}

std::uint64_t used_bytes(const stored_responses& state, const begin_once& request) {
  const bool is_quota = request.bytes_max != stored_responses::memory_bytes_max;
  return state.by_id.bytes + (is_quota ? state.archive.stored_bytes() : 0);
}

/// Examines the entries that the next sweep will pass.
void archive_answers(stored_responses& state, std::size_t steps, std::int64_t now_ms,
                     std::int64_t retention_ms) {
  state.archive.expire(now_ms, *state.sink);
  auto& recent = state.by_id;
  const auto bytes_before = recent.bytes;
  for (auto next = recent.entries.lower_bound(recent.sweep_position);
       steps > 0 && next != recent.entries.end() && bytes_before - recent.bytes < archived_bytes_per_request;
       --steps) {
    const auto& [id, entry] = *next++;
    if (entry.expires_ms <= now_ms || !state.archive.takes(entry)) continue;
    state.archive.add(id, entry, now_ms, retention_ms, *state.sink);
    recent.erase(id);
  }
}

void expire_answers(stored_responses& state, const begin_once& request, std::int64_t now_ms) {
  const auto steps = state.by_id.bytes >= request.bytes_max ? swept_when_full : swept_per_request;
  if (state.archive.is_open()) archive_answers(state, steps, now_ms, request.retention_ms);
  state.by_id.sweep(now_ms, steps);
  if (state.version_1_expires_ms == 0) state.version_1_expires_ms = request.now_ms + request.retention_ms;
  for (auto left = swept_per_request;
       left > 0 && now_ms >= state.version_1_expires_ms && !state.by_key.empty(); --left)
    forget_answer(state, state.by_key.begin());
}

given_answer begin_in_version_2(stored_responses& state, const begin_once& request, std::int64_t now_ms,
                                std::int64_t expires_ms) {
  const auto* known = state.by_id.find(request.id, now_ms);
  if (!known && state.archive.may_hide_since(request.seen)) return {.verdict = key_verdict::look_first};
  if (!known && used_bytes(state, request) >= request.bytes_max) return {.verdict = key_verdict::no_room};
  if (!known) {
    if (request.uses_session) ++state.sessions_begun;
    given_answer begun{.attempt = request.attempt,
                       .place = state.sessions_begun,
                       .route = request.route,
                       .expires_ms = expires_ms};
    put_answer(state, request.id, begun);
    return begun;
  }
  if (known->route != request.route) return {.verdict = key_verdict::other_route};
  auto entry = *known;
  const bool has_session = request.uses_session && state.sessions_begun - entry.place < sessions_trusted;
  if (entry.status == 0 && entry.attempt != request.attempt && has_session) {
    entry.attempt = request.attempt;
    entry.verdict = key_verdict::run_again;
    put_answer(state, request.id, entry);
  }
  return entry;
}

}  // namespace

given_answer stored_responses::apply(const begin_once& command, const apply_context& context) {
  // Log time advances in small steps, so one wrong clock does not expire all keys at once.
  const std::int64_t log_ms = context.log_time.count();
  const auto now_ms = std::min(command.now_ms, log_ms);
  if (!archive.is_open() && command.table != 0 && sink) archive.open(command.table);
  if (archive.is_open()) log_time_ms = log_ms;
  if (!command.id.empty()) expire_answers(*this, command, now_ms);
  if (const auto known = by_key.find(command.key); known != by_key.end()) return known->second;
  if (command.id.empty()) return begin_in_version_1(*this, command);
  auto reply =
      begin_in_version_2(*this, command, now_ms, std::max(command.now_ms, log_ms) + command.retention_ms);
  reply.table_bytes = used_bytes(*this, command);
  return reply;
}

bool stored_responses::apply(const end_once& command) {
  const auto is_running = [&](const given_answer& entry) {
    return entry.attempt == command.with.attempt && entry.status == 0;
  };
  if (const auto* entry = by_id.find(command.id, 0); entry && is_running(*entry)) {
    if (command.with.status == 0)
      by_id.erase(command.id);
    else
      put_answer(*this, command.id,
                 {entry->attempt, command.with.status, command.with.body, entry->place, entry->route,
                  entry->expires_ms, key_verdict::none, 0, command.with.headers});
    return true;
  }
  const auto known = by_key.find(command.key);
  if (known == by_key.end() || !is_running(known->second)) return false;
  if (command.with.status == 0) {
    forget_answer(*this, known);
    return true;
  }
  by_key.before_change(command.key);
  known->second.status = command.with.status;
  known->second.body = command.with.body;
  bytes += command.with.body.size();
  evict_oldest_answers(*this);
  return true;
}

given_answer stored_responses::answer(const find_response& query) const {
  const auto now_ms = std::min(query.now_ms, log_time_ms + log_time_step_ms);
  given_answer none{.position = archive.position};
  if (const auto* const recent = by_id.find(query.id, now_ms)) return recent->status == 0 ? none : *recent;
  if (archive.generations.empty()) return none;
  deferred =
      rows::reply_from_disk([stored = archive, id = query.id, now_ms, none](const rows::row_view& source) {
        const auto found = stored.find(id, source);
        return found && found->expires_ms > now_ms ? *found : none;
      });
  return {};
}

std::optional<std::uint64_t> stored_responses::disk_bytes() const {
  return archive.is_open() ? std::optional{archive.stored_bytes()} : std::nullopt;
}

std::unique_ptr<state_cursor> stored_responses::begin_save(const form_part& schema) {
  return detail::save_large_state(*this, schema);
}

std::unique_ptr<state_restorer> stored_responses::begin_restore(const form_part& schema) {
  return detail::restore_large_state(*this, schema);
}

replicated_state table_state() {
  hold_back_layouts(detail::forms_of<stored_responses>(), version_3_layouts);
  auto state = replicate<stored_responses>(stored_responses::state_name);
  state.machine = [make = std::move(state.machine)] { return with_rows(make()); };
  return state;
}

std::unique_ptr<state_machine> make_machine() {
  return std::make_unique<replicated_machine<stored_responses>>();
}

std::unique_ptr<state_machine> with_rows(std::unique_ptr<state_machine> machine) {
  return std::make_unique<rows::typed_table_machine<stored_responses>>(std::move(machine));
}

}  // namespace bulwark::consensus::responses
