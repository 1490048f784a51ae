// SPDX-License-Identifier: BSD-3-Clause
#include "backup_transfer.hpp"

#include <atomic>
#include <set>
#include <stdexcept>

#include "admin/saved_state_files.hpp"
#include "admin/state_transfer.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "enrol.hpp"
#include "node/group_json.hpp"
#include "os/whole_file.hpp"

namespace bulwark::node {

using nlohmann::json;

namespace {

constexpr std::size_t downloads_max = 3;

std::filesystem::path download_folder(const enrollment_context& context) {
  return std::filesystem::absolute(context.registry->options().data / "outgoing");
}

std::string upload_path(const enrollment_context& context) {
  return incoming_state_in(context.registry->options().data).string() + ".part";
}

void require_new_cluster(const enrollment_context& context) {
  const auto file = context.registry->file();
  if (file->known.highest != 1 || file->first_voters.empty())
    throw std::runtime_error{
        "only a new cluster can restore a backup; start one with `create`, and restore before other nodes "
        "join"};
}

}  // namespace

json prepare_backup_download(const enrollment_context& context, const json& request) {
  const auto folder = download_folder(context);
  std::filesystem::create_directories(folder);
  std::set<std::filesystem::path> unfinished{std::filesystem::directory_iterator{folder}, {}};
  while (unfinished.size() >= downloads_max) {
    std::filesystem::remove(*unfinished.begin());
    unfinished.erase(unfinished.begin());
  }
  static std::atomic<std::int64_t> sequence{0};
  const auto name = unix_ms() * 1000 + ++sequence % 1000;
  auto response = ask_control_socket(context,
                                     {{"do", "save_state"},
                                      {"caller", request.value("caller", "")},
                                      {"file", (folder / std::to_string(name)).string()},
                                      {"rescue", request.value("rescue", false)},
                                      {"skip_lost", request.value("skip_lost", false)}},
                                     std::chrono::hours{1});
  response["kept"] = name;
  return response;
}

json read_backup_chunk(const enrollment_context& context, const json& request) {
  const auto file = download_folder(context) / std::to_string(request.at("kept").get<std::int64_t>());
  if (!std::filesystem::exists(file))
    return failure("newer backups have replaced this one, because a node keeps " +
                   std::to_string(downloads_max) + " at a time; save it again");
  const auto chunk = cluster::read_piece(file, request.at("offset"));
  if (chunk.empty()) std::filesystem::remove(file);
  return {{"ok", true}, {"piece", chunk}};
}

json write_backup_chunk(const enrollment_context& context, const json& request) {
  require_new_cluster(context);
  return {{"ok", true},
          {"offset", cluster::write_piece(upload_path(context), request.at("offset"), request.at("piece"))}};
}

json restore_uploaded_backup(const enrollment_context& context, const json& /*request*/) {
  require_new_cluster(context);
  const auto& options = context.registry->options();
  cluster::verify_saved(context.store, upload_path(context));
  cluster::rename_durably(upload_path(context), incoming_state_in(options.data));
  context.stop(true);  // The next start restores the backup, which discards every write until then.
  return {
      {"ok", true}, {"is_supervised", options.is_supervised}, {"incarnation", context.facts->incarnation}};
}

}  // namespace bulwark::node
