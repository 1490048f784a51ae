// SPDX-License-Identifier: BSD-3-Clause
#include <poll.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <thread>
#include <utility>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/log_file.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/table.hpp"
#include "bulwark/cluster/unique_fd.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

namespace {

/// Prints log lines, each with its node in front if there are several.
class log_printer {
 public:
  log_printer(const common_options& common, std::vector<std::string> ids)
      : json_(common.json), colour_(wants_colour(STDOUT_FILENO, common.no_colour)), ids_(std::move(ids)) {
    for (const auto& id : ids_) width_ = std::max(width_, id.size());
  }

  void print(std::size_t which, const std::vector<std::string>& lines) const {
    const auto& id = ids_[which];
    for (const auto& written : lines) {
      // A pipe gets what the file says.
      const auto line = !json_ && is_terminal_ ? one_line(written) : written;
      if (json_)
        std::cout << compact({{"node", id}, {"line", line}}) << '\n';
      else if (ids_.size() > 1)
        std::cout << tinted(id + std::string(width_ - id.size(), ' ') + " |", tint::dim, colour_) << ' '
                  << line << '\n';
      else
        std::cout << line << '\n';
    }
    std::cout << std::flush;
  }

 private:
  bool json_;
  bool colour_;
  bool is_terminal_ = ::isatty(STDOUT_FILENO) == 1;
  std::vector<std::string> ids_;
  std::size_t width_ = 0;
};

/// Waits until something is written to a file in the directory, at most a second: the change may have come
/// before.
void await_change(int inotify) {
  pollfd waiting{inotify, POLLIN, 0};
  if (::poll(&waiting, 1, 1000) <= 0) return;
  alignas(inotify_event) char events[4096];
  while (::read(inotify, events, sizeof events) > 0) {
  }
}

/// The lines that the nodes keep in memory.
exit_code print_told_logs(const common_options& common, const cluster_directory& directory,
                          const std::vector<std::string>& ids, std::size_t lines, bool follow) {
  const log_printer printer(common, ids);
  std::vector<nlohmann::json> requests(ids.size(), {{"do", "logs"}, {"newest", lines}});
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds{300})) {
    std::vector<control_question> questions;
    for (std::size_t i = 0; i < ids.size(); ++i)
      questions.push_back({{}, compact(requests[i]), directory.contact(), ids[i]});
    const auto answers = ask_all(questions, common.timeout);
    std::size_t answered = 0;
    for (std::size_t i = 0; i < ids.size(); ++i) {
      const auto told = parse_object(answers[i].line);
      if (!told.contains("lines")) continue;
      ++answered;
      printer.print(i, told.at("lines").get<std::vector<std::string>>());
      requests[i] = {{"do", "logs"}, {"after", told.at("last")}, {"incarnation", told.at("incarnation")}};
    }
    if (follow && std::cout) continue;
    if (answered == 0)
      throw failure(exit_code::unreachable, "no node returned its log: " + answers.front().error);
    return answered == ids.size() ? exit_code::ok : exit_code::unhealthy;
  }
}

}  // namespace

exit_code run_logs(const common_options& common, const std::string& node, std::size_t lines, bool follow) {
  const auto directory = resolve_cluster(common);
  const auto config = require_config(directory);
  if (!node.empty()) require_node(config, node);
  std::vector<std::string> ids;
  for (const auto& n : config.nodes)
    if (node.empty() || node == n.id) ids.push_back(n.id);
  if (!std::ranges::all_of(ids, [&](const auto& id) { return is_here(directory, id); }))
    return print_told_logs(common, directory, ids, lines, follow);
  const log_printer printer(common, ids);
  std::vector<log_follower> followers;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const auto file = directory.node_log(ids[i]);
    followers.emplace_back(file);  // before the reading, so that no line falls between
    printer.print(i, last_lines(file, lines));
  }
  if (!follow) return exit_code::ok;

  const unique_fd inotify(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
  if (!inotify || ::inotify_add_watch(inotify.get(), directory.root().c_str(), IN_MODIFY | IN_CREATE) < 0)
    throw failure(exit_code::unhealthy, "cannot watch " + directory.root().string());
  while (std::cout) {
    await_change(inotify.get());
    for (std::size_t i = 0; i < ids.size(); ++i) printer.print(i, followers[i].poll());
  }
  return exit_code::ok;
}

void declare_logs_command(command_registry& commands) {
  struct arguments {
    std::string node;
    std::size_t lines = 100;
    bool follow = false;
  };
  auto& args = commands.make_arguments<arguments>();
  auto& command = commands.add(
      {help_topic::monitor, 50}, "logs", "Print the nodes' recent log messages",
      [&](const common_options& common) { return run_logs(common, args.node, args.lines, args.follow); });
  command.add_option("NODE", args.node, "Name of a node, such as n2 (default: all nodes)");
  command.add_flag("-f,--follow", args.follow, "Keep printing new lines until interrupted");
  command.add_option("-n,--lines", args.lines, "Number of recent lines to print per node (default 100)");
}

}  // namespace bulwark::cluster
