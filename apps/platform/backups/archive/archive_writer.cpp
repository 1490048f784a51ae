// SPDX-License-Identifier: BSD-3-Clause
#include "archive_writer.hpp"

#include <boost/algorithm/hex.hpp>

namespace bulwark::backups {

namespace {

using namespace std::chrono_literals;
using consensus::placement::root_index;

/// A base follows once the log is this large and twice its size, which bounds the time of a replay.
constexpr std::uint64_t replayed_bytes_min = std::uint64_t{1} << 30;

std::uint64_t in_ms(duration time) { return static_cast<std::uint64_t>(time / 1ms); }

}  // namespace

archive_writer::archive_writer(blocking_source source, sealed_store store, archive_schedule schedule,
                               std::string owner, std::string program)
    : source_{std::move(source)},
      store_{std::move(store)},
      schedule_{std::move(schedule)},
      owner_{std::move(owner)},
      program_{std::move(program)} {}

duration archive_writer::step() {
  // The work that has waited longest goes first, so none starves.
  const auto first_due = [this] { return std::min({points_.due, bases_.due, surveys_.due}); };
  if (const auto due = first_due(); due <= source_.now()) {
    if (due == points_.due)
      attempt(points_, &archive_writer::write_point);
    else if (due == bases_.due)
      attempt(bases_, &archive_writer::continue_bases);
    else
      attempt(surveys_, &archive_writer::continue_survey);
  }
  return std::max(first_due() - source_.now(), duration::zero());
}

void archive_writer::attempt(task& work, duration (archive_writer::*run)()) {
  duration pause{};
  try {
    pause = std::invoke(run, this);
    work.error.clear();
    work.delays.reset();
  } catch (const std::exception& problem) {
    work.error = problem.what();
    pause = work.delays.next(0.5);
  }
  work.due = source_.now() + pause;
}

archive_progress archive_writer::progress() const {
  archive_progress report{.contents = has_surveyed_ ? contents_ : archive_contents{},
                          .newest_ms = head_ ? head_->newest.name.time_ms : 0};
  // The next writer begins with the newest point, and reads its last slot again.
  for (const auto& [group, state] : groups_) {
    if (!state.log) continue;
    const bool is_in_point = state.base && head_.value().newest.groups.contains(group) &&
                             head_.value().newest.groups.at(group).base.id == state.base->id;
    report.archived[group] =
        std::max<std::uint64_t>(
            is_in_point ? head_.value().newest.groups.at(group).slot : state.log->shipped(), 1) -
        1;
  }
  if (head_)
    for (const auto& [group, position] : head_->newest.groups)
      if (position.base.key_id != store_.key_id()) report.needs_earlier_key = true;
  if (upload_)
    report.activity =
        "uploading a base to " + base_folder(upload_->group()) + " (" +
        std::to_string(100 * upload_->uploaded_bytes() / std::max<std::uint64_t>(upload_->image().size, 1)) +
        " %)";
  for (const auto* cause : {&loss_, &surveys_.error, &bases_.error, &points_.error})
    if (!cause->empty()) report.error = *cause;
  return report;
}

std::uint64_t archive_writer::uptime_ms() const { return in_ms(source_.now() - uptime_origin_); }

std::int64_t archive_writer::gap_ms() const {
  return std::max<duration>(3 * schedule_.point_interval(true), 90s) / 1ms;
}

// -- restore points

archive_head archive_writer::read_own_head() try {
  auto stored = read_head(store_);
  if (stored.newest.owner != owner_) throw foreign_archive_error();
  return stored;
} catch (const bad_object& problem) {
  // What was written since the newest point may be gone too, so the next attempt begins with that point.
  head_.reset();
  groups_.clear();
  upload_.reset();
  survey_.reset();
  throw archive_error{problem.what() +
                      std::string{"; if this is the right location, `backups on` repairs that"}};
}

/// Reading the head each time shows whether the archive is still there, and whether another leader has
/// written to it.
void archive_writer::follow_head() {
  auto stored = read_own_head();
  if (head_ &&
      (stored.newest.name.sequence < head_->newest.name.sequence || stored.newest.name == head_->newest.name))
    return;
  // A writer may have ended between a point and the head.
  if (const auto points = list_points(store_.objects());
      !points.empty() && points.back().sequence > stored.newest.name.sequence)
    stored.add(read_point(store_, points.back()));
  if (stored.newest.owner != owner_) throw foreign_archive_error();
  upload_.reset();
  groups_.clear();
  for (const auto& [group, position] : stored.newest.groups) {
    groups_[group] = {position.base,
                      log_shipper{group, position, boost::algorithm::unhex(stored.newest.mark)},
                      position.log_bytes};
    if (position.base.id == schedule_.damaged_base) replace_base(group, schedule_.damage);
  }
  uptime_origin_ = source_.now() - std::chrono::milliseconds{stored.newest.uptime_ms};
  head_ = std::move(stored);
  surveys_.due = source_.now();
}

duration archive_writer::write_point() {
  const auto began = source_.now();
  follow_head();
  const auto moment =
      source_.await([](const consensus::archive_source& cluster) { return cluster.mark_moment(); });
  last_moment_ms_ = moment.time_ms;
  bool is_complete = true;
  for (const auto group : moment.groups) {
    auto& state = groups_[group];
    if (state.log && !state.log->ship_through(moment.mark, source_, store_, owner_)) {
      loss_ =
          "the archive has fallen behind the cluster's log, so there are no restore points until a new base "
          "is complete";
      lose_group(group);
    }
    if (state.log) {
      state.log_bytes += state.log->take_log_bytes();
      contents_.bytes += state.log->take_stored_bytes();
    }
    is_complete = is_complete && state.base;
  }
  if (is_complete) publish_point(moment);
  if (!is_complete && bases_.error.empty()) bases_.due = std::min(bases_.due, source_.now());
  // While the archive is slow, a base gets half of the time.
  const auto spent = source_.now() - began;
  return std::max(schedule_.point_interval(moment.shards.count > 0) - spent,
                  upload_ ? spent : duration::zero());
}

void archive_writer::publish_point(const consensus::marked_moment& moment) {
  // If the archive has been emptied during the uploads, a new head would hide that.
  static_cast<void>(read_own_head());
  auto& head = head_.value();
  restore_point point{.owner = owner_,
                      .name = {head.newest.name.sequence + 1, moment.time_ms},
                      .previous = head.newest.name,
                      .uptime_ms = uptime_ms(),
                      .first_partitions = moment.shards.first_count,
                      .partitions = moment.shards.count,
                      .mark = boost::algorithm::hex(moment.mark)};
  for (const auto group : moment.groups) {
    auto& state = groups_.at(group);
    point.groups[group] = {state.base.value(), state.log.value().shipped(), state.log_bytes,
                           state.log.value().runs_after(state.base.value().slot)};
  }
  const auto size = store_.put(point.name.text(), nlohmann::json(point).dump());
  head.add(point);
  loss_.clear();
  contents_.bytes += size;
  contents_.add_point(moment.time_ms, gap_ms());
  if (survey_ && survey_->contents.points > 0) survey_->contents.add_point(moment.time_ms, gap_ms());
  write_head(store_, head);
}

// -- bases

void archive_writer::lose_group(std::uint32_t group) {
  groups_[group] = {};
  // Any other upload that only renews a base can wait.
  if (upload_ && (upload_->group() == group || groups_.at(upload_->group()).base)) upload_.reset();
}

void archive_writer::replace_base(std::uint32_t group, const std::string& fault) {
  loss_ = fault + ", so a new base is being taken";
  lose_group(group);
}

bool archive_writer::is_base_due(std::uint32_t group, const group_state& state) const {
  const auto& base = state.base.value();
  const auto& adopted = head_.value().bases;
  const auto adoption = std::ranges::find(adopted, base.id, &base_adoption::id);
  if (adoption == adopted.end()) return false;
  const auto interval = schedule_.base_interval != duration::zero()
                            ? schedule_.base_interval
                            : std::min<duration>(schedule_.retention, 24h);
  return uptime_ms() >= adoption->uptime_ms + in_ms(interval) || base.key_id != store_.key_id() ||
         (group == root_index && base.program != program_) ||
         state.log_bytes > std::max(replayed_bytes_min, 2 * base.size);
}

std::optional<std::uint32_t> archive_writer::group_to_upload() const {
  std::optional<std::uint32_t> due;
  for (const auto& [group, state] : groups_) {
    if (!state.base) return group;
    if (!due && is_base_due(group, state)) due = group;
  }
  return due;
}

duration archive_writer::continue_bases() try {
  const auto wanted = group_to_upload();
  if (upload_ && wanted && groups_.at(upload_->group()).base && !groups_.at(*wanted).base) upload_.reset();
  if (!upload_ && !wanted) return 1s;
  if (!upload_) upload_.emplace(source_, *wanted, base_image{.key_id = store_.key_id(), .program = program_});
  auto& state = groups_.at(upload_->group());
  if (!upload_->is_captured()) {
    if (!upload_->poll_capture()) return 20ms;
    if (state.base && upload_->image().slot < state.base->slot)
      throw source_error{"a replica is behind the archive"};
    // The log after the base is shipped meanwhile, because the cluster keeps only so much of it.
    if (!state.base) state.log.emplace(upload_->group(), group_position{.slot = upload_->image().slot});
    state.log_bytes = 0;
  }
  if (!upload_->is_complete()) contents_.bytes += upload_->upload_part(store_, owner_);
  if (!upload_->is_complete()) return {};
  const bool was_missing = !state.base;
  state.base = upload_->image();
  upload_.reset();
  const auto has_base = [](const auto& entry) { return entry.second.base.has_value(); };
  if (was_missing && std::ranges::all_of(groups_, has_base)) points_.due = source_.now();
  return {};
} catch (const source_error&) {
  upload_.reset();
  throw;
}

// -- pruning

duration archive_writer::continue_survey() {
  if (!head_ || last_moment_ms_ == 0) return 1s;
  if (!survey_)
    survey_.emplace(*head_, pruning_rules{*head_, last_moment_ms_, uptime_ms(), in_ms(schedule_.retention)},
                    gap_ms());
  if (survey_->step(store_.objects())) return {};
  contents_ = survey_->contents;
  std::erase_if(head_->bases, [this](const base_adoption& base) { return !survey_->rules.keeps(base); });
  for (const auto& [group, state] : std::map{groups_}) {
    if (state.base && survey_->missing.contains(state.base->id))
      replace_base(group, missing_object(survey_->missing.at(state.base->id)).what());
  }
  has_surveyed_ = true;
  survey_.reset();
  return std::clamp<duration>(schedule_.retention / 4, 1s, 1h);
}

}  // namespace bulwark::backups
