// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>
#include <thread>

#include "admin/backup_view.hpp"
#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "admin/storage_view.hpp"
#include "backup_actions.hpp"
#include "backups/node/backup_state.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/table.hpp"
#include "cli/node_requests.hpp"
#include "cli/part_command.hpp"

namespace bulwark::backups {

namespace {

using namespace std::chrono_literals;
using cluster::exit_code, cluster::failure, cluster::field;
using nlohmann::json;

/// A node tries an archive that does not answer for about three and a half minutes.
constexpr auto archive_check_timeout = 4min;
constexpr std::uint32_t bases_max = 1000;

cluster::cluster_view observe_cluster(const cluster::common_options& common) {
  const auto directory = cluster::resolve_cluster(common);
  auto view = cluster::observe_after_election(directory, common.timeout);
  if (!view.any_answer()) throw cluster::nobody_answers(directory);
  return view;
}

std::string leader_in(const cluster::cluster_view& view) {
  if (view.leader().empty())
    throw failure{exit_code::no_quorum, "the cluster has no leader", "see `bulwark status`"};
  return view.leader();
}

json ask_node(const cluster::common_options& common, const std::string& node, const json& request,
              std::chrono::milliseconds timeout) {
  const auto question = cluster::to_node(cluster::resolve_cluster(common), node, cluster::compact(request));
  return cluster::require_answer(cluster::ask(question, timeout), node, "see `bulwark status`");
}

void print_backups(const json& backups) {
  const auto text = [&](const char* name) {
    return cluster::one_line(field<std::string>(backups, name).value_or(""));
  };
  const auto time = [&](const char* name) {
    return cluster::spoken_time(field<double>(backups, name).value_or(0));
  };
  if (field<bool>(backups, "work_paused") == true)
    std::cout << "Jobs, schedules, reminders, outboxes and workflows are paused since the restore.\n";
  if (field<bool>(backups, "enabled") != true) {
    std::cout << "Continuous backups are off."
              << (text("newest").empty()
                      ? ""
                      : ' ' + text("location") + " has restore points up to " + text("newest") + '.')
              << '\n';
    return;
  }
  std::cout << "archive    " << text("location") << " (key ID " << text("key_id")
            << (field<bool>(backups, "needs_earlier_key") == true
                    ? ", and the earlier key until the new bases are complete)\n"
                    : ")\n")
            << "schedule   a restore point every " << backups.at("interval_seconds") << " s, kept for "
            << time("retention_seconds") << '\n'
            << "size       " << cluster::size_text(backups.at("bytes")) << " in " << backups.at("points")
            << (backups.at("points") == 1 ? " restore point\n" : " restore points\n") << "lag        "
            << time("lag_seconds") << (text("newest").empty() ? ", with no restore point yet" : "") << '\n'
            << "verified   "
            << (text("verified").empty() ? "never"
                                         : text("verified") + ", " + time("verified_age_seconds") + " ago")
            << '\n';
  if (!text("activity").empty()) std::cout << "activity   " << text("activity") << '\n';
  if (!text("error").empty()) std::cout << "error      " << text("error") << '\n';
  std::cout << "\nThese times can be restored:\n";
  print_rows(backups.at("periods"), {"from", "to"});
}

/// A cluster on this machine gets its first key if the file does not exist. Later, such a path is more likely
/// a mistake, which must not rotate the key.
void provide_key(const cluster::common_options& common, const cluster::cluster_view& view,
                 const std::string& file, const backup_settings& before) {
  const auto directory = cluster::resolve_cluster(common);
  const auto is_here = [&](const cluster::node_view& node) { return cluster::is_here(directory, node.id); };
  if (std::filesystem::exists(file) || !std::ranges::all_of(view.nodes, is_here)) return;
  if (!before.key_id.empty())
    throw failure{exit_code::usage, "there is no file " + file,
                  "the present key is in " + before.archive.key_files.at(0) +
                      "; `bulwark backups key FILE` creates another"};
  create_key_file(file);
  std::cerr << "created the key " << file
            << "; keep a copy elsewhere, because nothing can be restored without it\n";
}

/// Takes the options for S3 that are not given from `known`.
void complete_s3_options(cluster::archive_access& given, const cluster::archive_access& known) {
  using access = cluster::archive_access;
  if (given.credentials_file.empty()) given.profile = known.profile;
  for (const auto option : {&access::endpoint, &access::region, &access::credentials_file, &access::ca_file})
    if ((given.*option).empty()) given.*option = known.*option;
}

json settings_request(const backup_wish& wish, const backup_settings& before) {
  const auto either = [](std::uint32_t wanted, std::uint32_t otherwise) {
    return wanted != 0 ? wanted : otherwise;
  };
  auto archive = wish.archive;
  if (archive.resolved().location == before.archive.location) complete_s3_options(archive, before.archive);
  archive = archive.resolved();
  const auto retention_s = either(wish.retention_s, before.retention_s),
             base_interval_s = either(wish.base_interval_s, before.base_interval_s);
  if (retention_s / either(base_interval_s, 86'400) > bases_max)
    throw failure{exit_code::usage, "the retention would keep more than 1000 bases",
                  "choose a longer --base-interval"};
  if (either(wish.interval_s, before.interval_s) > retention_s)
    throw failure{exit_code::usage, "the interval is longer than the retention"};
  return {{"archive", archive},
          {"location", archive.location},
          {"retention_s", retention_s},
          {"interval_s", either(wish.interval_s, before.interval_s)},
          {"base_interval_s", base_interval_s}};
}

/// Any node may become the leader. Returns the ID of their key.
std::string check_all_nodes(const cluster::common_options& common, const cluster::cluster_view& view,
                            json request) {
  const auto leader = leader_in(view);
  request.update({{"do", "check_backups"}, {"claims", true}});
  std::string key_id = ask_node(common, leader, request, archive_check_timeout).at("key_id");
  request["claims"] = false;
  for (const auto& node : view.nodes) {
    if (!node.answered)
      std::cerr << "warning: " << node.id
                << " does not answer; make sure that it has the key and reaches the archive\n";
    else if (node.id != leader &&
             ask_node(common, node.id, request, archive_check_timeout).at("key_id") != key_id)
      throw failure{exit_code::unhealthy, node.id + " has another key in its key file than " + leader};
  }
  return key_id;
}

}  // namespace

json ask_leader(const cluster::common_options& common, const json& request) {
  return ask_node(common, leader_in(observe_cluster(common)), request, 12s);
}

cluster::restore_request with_cluster_archive(const cluster::common_options& common,
                                              cluster::restore_request request) {
  if (!request.archive.location.empty()) return request;
  const auto backups = cluster::backups_in(observe_cluster(common));
  if (!field<std::string>(backups, "location"))
    throw failure{exit_code::usage, "the cluster has no archive", "name one, and its --key-file"};
  auto known = backups.at("settings").get<backup_settings>().archive;
  auto& keys = known.key_files;
  if (keys.size() > 1)
    keys.erase(std::remove_if(keys.begin() + 1, keys.end(),
                              [](const auto& file) { return !std::filesystem::exists(file); }),
               keys.end());
  if (request.archive.key_files.empty()) request.archive.key_files = keys;
  request.archive.location = known.location;
  complete_s3_options(request.archive, known);
  return request;
}

void show_backups(const cluster::common_options& common) {
  auto backups = cluster::backups_in(observe_cluster(common));
  if (backups.is_null()) backups = describe_backups({}, 0, false);
  print_reply(common, backups, [&] { print_backups(backups); });
}

void turn_backups_on(const cluster::common_options& common, const backup_wish& wish) {
  if (wish.archive.key_files.empty())
    throw failure{exit_code::usage, "an archive is encrypted, so --key-file is required"};
  const auto view = observe_cluster(common);
  const auto present = cluster::backups_in(view);
  const auto before = present.is_object() ? present.value("settings", backup_settings{}) : backup_settings{};
  auto request = settings_request(wish, before);
  provide_key(common, view, wish.archive.key_files.front(), before);
  request["key_id"] = check_all_nodes(common, view, request);
  request["do"] = "backups_on";
  const backup_state state = ask_leader(common, request);
  if (!before.key_id.empty() && before.key_id != state.settings.key_id)
    std::cerr << "the key has changed from the ID " << before.key_id << " to " << state.settings.key_id
              << "; keep a copy of the new one elsewhere, and keep the old one for earlier times\n";

  const auto has_new_point = [&](const json& backups) {
    return field<std::uint64_t>(backups, "version") > state.version &&
           field<std::string>(backups, "newest") && field<bool>(backups, "needs_earlier_key") != true &&
           backups.at("newest") != cluster::time_text(state.progress.newest_ms);
  };
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{wish.wait_s};
  auto backups = cluster::backups_in(observe_cluster(common));
  while (std::chrono::steady_clock::now() < deadline && !has_new_point(backups)) {
    std::this_thread::sleep_for(200ms);
    backups = cluster::backups_in(observe_cluster(common));
  }
  if (const auto error = field<std::string>(backups, "error"); error && !has_new_point(backups))
    throw failure{exit_code::unhealthy, "backups are on, but have no new restore point: " + *error,
                  "the cluster keeps trying"};
  show_backups(common);
}

}  // namespace bulwark::backups
