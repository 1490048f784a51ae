// SPDX-License-Identifier: BSD-3-Clause
#include "backup_operations.hpp"

#include <algorithm>
#include <thread>

#include "admin/backup_file.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/actors/certificates.hpp"
#include "bulwark/actors/cluster_time.hpp"
#include "node/control_actor.hpp"
#include "node/group_json.hpp"
#include "node/root_requests.hpp"
#include "writer_thread.hpp"

namespace bulwark::backups {

namespace {

using nlohmann::json;
using node::control_actor, node::operation_call;

constexpr int archive_checks_max = 4;
std::atomic<int> running_checks{0};

later<std::string> change_backups(const control_actor& self, const std::string& command) {
  return node::submit_to_root(self.options().replica, command, "`backups`");
}

/// Keeps the previous key of the same archive, because that may still be needed to read its head.
backup_settings settings_in(const json& request, const backup_state& state) {
  backup_settings settings{.is_on = true,
                           .archive = request.at("archive"),
                           .key_id = request.value("key_id", ""),
                           .retention_s = request.at("retention_s"),
                           .interval_s = request.at("interval_s"),
                           .base_interval_s = request.at("base_interval_s"),
                           .since_ms = cluster_time().likely_ms};
  auto& files = settings.archive.key_files;
  if (files.empty() || settings.retention_s == 0) throw archive_error{"expected a key file and a retention"};
  if (state.settings.archive.location != settings.archive.location) return settings;
  settings.damaged_base = state.settings.damaged_base;
  settings.damage = state.settings.damage;
  settings.since_ms = state.settings.is_on ? state.settings.since_ms : settings.since_ms;
  for (const auto& earlier : state.settings.archive.key_files)
    if (files.size() < 3 && !std::ranges::contains(files, earlier)) files.push_back(earlier);
  return settings;
}

json check_archive(const backup_settings& settings, const std::string& owner, bool claims) {
  const auto& location = settings.archive.location;
  sealed_store store{open_store(settings.archive), read_node_keys(settings.archive)};
  // A node that lacks the directory must not create it, because it would have one of its own.
  if (claims && !settings.archive.is_s3()) std::filesystem::create_directories(location);
  if (!claims && !store.objects().get(head_name))
    throw archive_error{"it does not find the archive at " + location +
                        "; all nodes must see the same directory"};
  claim_archive(store, owner);
  return {{"ok", true}, {"key_id", store.key_id()}};
}

/// The archive may block for any time. Only the control socket calls this, whose replies are thread-safe.
void check_in_thread(const json& request, const backup_state& state, const node::reply_function& reply) {
  if (running_checks >= archive_checks_max)
    return reply(node::failure("earlier requests to an archive are still blocked"));
  ++running_checks;
  std::thread{[request, state, reply] {
    json response;
    try {
      response = check_archive(settings_in(request, state), state.owner, request.value("claims", false));
    } catch (const std::exception& problem) {
      response = node::failure(problem.what());
    }
    --running_checks;
    reply(std::move(response));
  }}.detach();
}

/// Gives the cluster its ID if it has none, and passes the state on.
void with_state(control_actor& self, const operation_call& call,
                const std::function<void(const backup_state&)>& use) {
  change_backups(self, backup_request({{"owner", draw_secret()}}))
      .start(&self, [reply = call.reply, use](const caf::expected<std::string>& state) {
        if (!state) return reply(node::failure(consensus::partitions::explanation_of(state.error())));
        try {
          use(json::parse(*state));
        } catch (const std::exception& problem) {
          reply(node::failure(problem.what()));
        }
      });
}

void handle_check_backups(control_actor& self, operation_call& call) {
  with_state(self, call,
             [call](const backup_state& state) { check_in_thread(call.request, state, call.reply); });
}

void handle_backups_on(control_actor& self, operation_call& call) {
  with_state(self, call, [&self, call](const backup_state& state) {
    node::respond_with(self,
                       change_backups(self, backup_request({{"settings", settings_in(call.request, state)}})),
                       call.reply);
  });
}

void handle_note_verified(control_actor& self, operation_call& call) {
  json command{{"of", call.argument("owner")}};
  if (const auto damage = cluster::field<std::string>(call.request, "damage"))
    command.update({{"damaged_base", call.argument("base")}, {"damage", damage->substr(0, 300)}});
  else
    command["verified_ms"] = call.argument("time_ms");
  node::respond_with(
      self, change_backups(self, backup_request(command)).then([](const std::string&) { return "{}"; }),
      call.reply);
}

node::actor_handler submitting(std::string command) {
  return [command = std::move(command)](control_actor& self, operation_call& call) {
    node::respond_with(self, change_backups(self, command), call.reply);
  };
}

}  // namespace

std::vector<node::admin_operation> backup_operations() {
  using enrolment::right;
  constexpr auto cli = node::transport::socket | node::transport::admin_port;
  return {{"check_backups", right::operate, cli, handle_check_backups},
          {"backups_on", right::operate, cli, handle_backups_on},
          {"backups_off", right::operate, cli, submitting(backup_request({{"off", true}}))},
          {"resume_work", right::operate, cli, submitting(cluster::work_pause_command(false))},
          {"note_verified", right::backup, cli, handle_note_verified}};
}

}  // namespace bulwark::backups
