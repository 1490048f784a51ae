// SPDX-License-Identifier: BSD-3-Clause
#include "backup_state.hpp"

#include "admin/backup_file.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/consensus/core/state_machine_decorator.hpp"

namespace bulwark::backups {

namespace {

using nlohmann::json;

constexpr char saved_backup_mark = static_cast<char>(0xf6);

void change_settings(backup_state& state, backup_settings settings) {
  const auto &before = state.settings.archive, &after = settings.archive;
  if (before.location != after.location || before.endpoint != after.endpoint) {
    state.progress = {};
    state.verified_ms = 0;
  }
  state.progress.error.clear();
  state.progress.activity.clear();
  state.settings = std::move(settings);
  state.settings_version = state.version;
}

backup_state after_command(backup_state state, const json& command) {
  ++state.version;
  if (state.owner.empty()) state.owner = command.value("owner", "");
  if (command.contains("settings")) change_settings(state, command.at("settings"));
  if (command.contains("off")) {
    auto settings = state.settings;
    settings.is_on = false;
    change_settings(state, settings);
  }
  if (command.contains("progress") && command.at("settings_version") == state.settings_version)
    command.at("progress").get_to(state.progress);
  if (command.contains("verified_ms") && command.at("of") == state.owner)
    state.verified_ms = std::max(state.verified_ms, command.at("verified_ms").get<std::int64_t>());
  if (command.contains("damaged_base") && command.at("of") == state.owner &&
      command.at("damaged_base") != state.settings.damaged_base) {
    auto settings = state.settings;
    command.at("damaged_base").get_to(settings.damaged_base);
    command.at("damage").get_to(settings.damage);
    change_settings(state, settings);
  }
  state.is_work_paused = command.value("pause", state.is_work_paused);
  return state;
}

class backup_machine final : public consensus::state_machine_decorator {
 public:
  backup_machine(std::unique_ptr<state_machine> service, std::function<void(const backup_state&)> publish)
      : state_machine_decorator{std::move(service), cluster::backup_command_mark, saved_backup_mark},
        publish_{std::move(publish)} {}

 private:
  consensus::bytes apply_own(std::string_view command) override try {
    state_ = after_command(state_, json::parse(command));
    publish_(state_);
    return json(state_).dump();
  } catch (const json::exception&) {
    return {};
  }

  [[nodiscard]] consensus::bytes query_own(std::string_view /*question*/) const override {
    return json(state_).dump();
  }

  [[nodiscard]] std::optional<consensus::bytes> save_own() const override {
    return state_.version == 0 ? std::nullopt : std::optional{json(state_).dump()};
  }

  [[nodiscard]] std::function<void()> read_own(std::optional<std::string_view> saved) override try {
    return [this, restored = saved ? json::parse(*saved).get<backup_state>() : backup_state{}] {
      state_ = restored;
      publish_(state_);
    };
  } catch (const json::exception&) {
    return nullptr;
  }

  const std::function<void(const backup_state&)> publish_;
  backup_state state_;
};

json time_or_null(std::int64_t time_ms) { return time_ms == 0 ? json{} : json(cluster::time_text(time_ms)); }

json text_or_null(const std::string& text) { return text.empty() ? json{} : json(text); }

}  // namespace

archive_schedule backup_settings::schedule() const {
  using std::chrono::seconds;
  return {seconds{retention_s}, seconds{interval_s}, seconds{base_interval_s}, damaged_base, damage};
}

std::unique_ptr<consensus::state_machine> with_backup_state(
    std::unique_ptr<consensus::state_machine> service, std::function<void(const backup_state&)> publish) {
  return std::make_unique<backup_machine>(std::move(service), std::move(publish));
}

std::string backup_request(const json& command) {
  return std::string{cluster::backup_command_mark} + cluster::compact(command);
}

json describe_backups(const backup_state& state, std::int64_t now_ms, bool is_partitioned) {
  const auto& [archived, contents, newest_ms, activity, error, needs_earlier_key] = state.progress;
  const auto age = [&](std::int64_t time_ms) {
    return static_cast<double>(
               std::max<std::int64_t>(now_ms - (time_ms != 0 ? time_ms : state.settings.since_ms), 0)) /
           1000;
  };
  auto periods = json::array();
  for (const auto& [first, last] : contents.periods)
    periods.push_back({{"from", time_or_null(first)}, {"to", time_or_null(last)}});
  const bool is_on = state.settings.is_on;
  return {{"version", state.version},
          {"enabled", is_on},
          {"location", text_or_null(state.settings.archive.location)},
          {"key_id", text_or_null(state.settings.key_id)},
          {"needs_earlier_key", needs_earlier_key},
          {"retention_seconds", state.settings.retention_s},
          {"interval_seconds",
           state.settings.schedule().point_interval(is_partitioned) / std::chrono::seconds{1}},
          {"oldest", time_or_null(contents.periods.empty() ? 0 : contents.periods.front().first)},
          {"newest", time_or_null(newest_ms)},
          {"periods", periods},
          {"points", contents.points},
          {"bytes", contents.bytes},
          {"lag_seconds", is_on ? json(age(newest_ms)) : json{}},
          {"verified", time_or_null(state.verified_ms)},
          {"verified_age_seconds", is_on ? json(age(state.verified_ms)) : json{}},
          {"activity", text_or_null(activity)},
          {"error", text_or_null(error)},
          {"work_paused", state.is_work_paused}};
}

}  // namespace bulwark::backups
