// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/commands.hpp"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <csignal>
#include <iostream>
#include <thread>

#include "admin/advice.hpp"
#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/cluster_view.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/directory_lock.hpp"
#include "bulwark/cluster/health.hpp"
#include "bulwark/cluster/members_view.hpp"
#include "bulwark/cluster/metrics_view.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/cluster/rebuild_plan.hpp"
#include "bulwark/cluster/table.hpp"
#include "bulwark/cluster/tree_view.hpp"

namespace bulwark::cluster {

using nlohmann::ordered_json;
using namespace std::chrono_literals;

namespace {

bool colour_for(const common_options& common) { return wants_colour(STDOUT_FILENO, common.no_colour); }

/// The answer, if it says ok. Errors: throws failure.
ordered_json require_answer(const control_answer& answer, const std::string& who, const std::string& advice) {
  if (!answer.ok())
    throw failure(exit_code::unreachable, who + " cannot be reached: " + answer.error, advice);
  const auto told = parse_object(answer.line);
  if (field<bool>(told, "ok").value_or(false)) return told;
  throw failure(exit_code::unhealthy, who + " refused: " + refusal_in(told));
}

void require_launcher(const cluster_directory& directory) {
  if (!has_launcher(directory))
    throw failure(exit_code::usage, "only the launcher of a cluster does that, on its own machine",
                  "`bulwark drain NODE` stops a node from anywhere");
}

ordered_json ask_launcher(const cluster_directory& directory, const ordered_json& request,
                          std::chrono::milliseconds timeout) {
  require_launcher(directory);
  return require_answer(ask({directory.root(), compact(request)}, timeout),
                        "the launcher of " + directory.root().string(),
                        "is the cluster up? `bulwark up` starts it");
}

/// Has the launcher do something to a node and says so.
exit_code act_on_node(const common_options& common, const std::string& id, ordered_json request,
                      const std::string& done, std::chrono::milliseconds timeout) {
  const auto directory = resolve_cluster(common);
  require_node(require_config(directory), id);
  request["node"] = id;
  if (!is_here(directory, id) && (request["do"] == "restart" || request["do"] == "hold"))
    end_node(*directory.contact(), id, request["do"] == "restart", timeout);
  else
    ask_launcher(directory, request, timeout);
  if (common.json)
    std::cout << compact({{"ok", true}, {"node", id}, {"done", done}}) << std::endl;
  else
    std::cout << id << " " << done << std::endl;
  return exit_code::ok;
}

std::string signal_text(int signal) {
  const char* name = ::sigabbrev_np(signal);  // null for real-time signals
  return std::to_string(signal) + (name ? " (" + std::string(name) + ")" : "");
}

exit_code kill_actor(const common_options& common, const std::string& id, const std::string& actor) {
  const auto directory = resolve_cluster(common);
  require_node(require_config(directory), id);
  const ordered_json request{{"do", "kill"}, {"actor", actor}};
  const auto answer = ask(to_node(directory, id, compact(request)), std::max(common.timeout, 2000ms));
  const auto told = require_answer(answer, id, "see `bulwark ps`");
  const auto killed = field<std::string>(told, "killed").value_or(actor);
  if (common.json)
    std::cout << compact({{"ok", true}, {"node", id}, {"done", "killed"}, {"actor", killed}}) << std::endl;
  else
    std::cout << id << "/" << one_line(killed) << " killed" << std::endl;
  return exit_code::ok;
}

}  // namespace

exit_code run_ps(const common_options& common) {
  const auto view = observe(resolve_cluster(common), common.timeout);
  std::cout << (common.json ? ps_json(view) : ps_table(view, colour_for(common))) << std::flush;
  if (view.launched || (!view.has_launcher && view.any_answer())) return exit_code::ok;
  if (!view.has_launcher)
    throw failure(exit_code::unreachable, "no node of " + view.cluster + " answers", advice_to_start(false));
  throw failure(exit_code::unreachable,
                "the launcher of " + view.directory + " does not answer: " + view.launcher_error,
                "`bulwark up` starts the cluster");
}

exit_code run_status(const common_options& common) {
  const auto view = observe(resolve_cluster(common), common.timeout);
  const auto judged = judge(view);
  std::cout << (common.json ? status_json(view, judged) : status_text(view, judged, colour_for(common)))
            << std::flush;
  return judged.code;
}

exit_code run_members(const common_options& common) {
  const auto directory = resolve_cluster(common);
  const auto told = told_by_all(directory, R"({"do":"members"})", common.timeout);
  const auto shown = show_members(told, common.json, colour_for(common));
  std::cout << shown.text << std::flush;
  if (shown.any) return shown.all_are_up ? exit_code::ok : exit_code::unhealthy;
  throw nobody_answers(directory);
}

exit_code run_services(const common_options& common) {
  const auto directory = resolve_cluster(common);
  const auto shown = show_services(told_by_all(directory, R"({"do":"members"})", common.timeout), common.json,
                                   colour_for(common));
  if (!shown) throw nobody_answers(directory);
  std::cout << *shown << std::flush;
  return exit_code::ok;
}

exit_code run_metrics(const common_options& common) {
  if (common.json)
    throw failure(exit_code::usage, "metrics have the text format of Prometheus only", "leave -o json out");
  const auto directory = resolve_cluster(common);
  const auto told = told_by_all(directory, R"({"do":"status"})", common.timeout);
  const auto trees = told_by_all(directory, R"({"do":"tree"})", common.timeout);
  const auto own = told_by_all(directory, R"({"do":"application_metrics"})", common.timeout);
  std::cout << all_metrics_text(told, trees, own) << std::flush;
  const bool any = std::ranges::any_of(told, [](const auto& one) { return !one.second.empty(); });
  return any ? exit_code::ok : exit_code::unreachable;
}

exit_code run_tree(const common_options& common, const std::string& node) {
  const auto directory = resolve_cluster(common);
  const auto config = require_config(directory);
  std::vector<node_entry> nodes = config.nodes;
  if (!node.empty()) nodes = {require_node(config, node)};
  std::vector<control_question> questions;
  for (const auto& n : nodes) questions.push_back(to_node(directory, n.id, R"({"do":"tree"})"));
  // A tree is gathered from many actors, so it takes longer than a status.
  const auto answers = ask_all(questions, std::max(common.timeout, 2000ms));
  ordered_json list = ordered_json::array();
  std::size_t missing = 0;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const auto& answer = answers[i];
    if (!answer.ok()) ++missing;
    if (common.json) {
      ordered_json entry{{"id", nodes[i].id}, {"tree", nullptr}};
      if (answer.ok()) entry["tree"] = parse_object(answer.line).value("tree", nlohmann::json());
      if (!answer.ok()) entry["error"] = answer.error;
      list.push_back(std::move(entry));
    } else if (answer.ok()) {
      std::cout << (i > 0 ? "\n" : "") << draw_tree(answer.line, nodes[i].id, colour_for(common));
    } else {
      std::cout << (i > 0 ? "\n" : "") << nodes[i].id << "  " << one_line(answer.error) << "\n";
    }
  }
  if (common.json) std::cout << pretty(list);
  std::cout << std::flush;
  if (missing == nodes.size()) return exit_code::unreachable;
  return missing > 0 ? exit_code::unhealthy : exit_code::ok;
}

int parse_signal(const std::string& text) {
  int signal = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), signal);
  if (error == std::errc() && end == text.data() + text.size() && signal > 0 && signal < NSIG) return signal;
  std::string name;
  for (const char c : text) name += static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  if (name.starts_with("SIG")) name.erase(0, 3);
  for (int candidate = 1; candidate < NSIG; ++candidate)
    if (const char* known = ::sigabbrev_np(candidate); known && name == known) return candidate;
  throw failure(exit_code::usage, "\"" + text + "\" is no signal",
                "expected a name like KILL or TERM, or a number");
}

exit_code run_kill(const common_options& common, const std::string& target, const std::string& signal) {
  const auto slash = target.find('/');
  if (slash == std::string::npos) {
    const int wanted = signal.empty() ? SIGKILL : parse_signal(signal);
    return act_on_node(common, target, {{"do", "kill"}, {"signal", wanted}},
                       "got signal " + signal_text(wanted), std::max(common.timeout, 2000ms));
  }
  if (!signal.empty())
    throw failure(exit_code::usage, "an actor takes no signal", "leave --signal out, or name the node alone");
  const auto actor = target.substr(slash + 1);
  if (actor.empty())
    throw failure(
        exit_code::usage, "\"" + target + "\" names no actor",
        "expected NODE or NODE/ACTOR; `bulwark tree " + target.substr(0, slash) + "` shows the actors");
  return kill_actor(common, target.substr(0, slash), actor);
}

exit_code run_pause(const common_options& common, const std::string& node) {
  return act_on_node(common, node, {{"do", "pause"}}, "paused", std::max(common.timeout, 2000ms));
}

exit_code run_resume(const common_options& common, const std::string& node) {
  return act_on_node(common, node, {{"do", "resume"}}, "resumed", std::max(common.timeout, 2000ms));
}

exit_code run_restart(const common_options& common, const std::string& node) {
  return act_on_node(common, node, {{"do", "restart"}}, "restarted", std::max(common.timeout, 120000ms));
}

exit_code run_drain(const common_options& common, const std::string& node, bool forced) {
  const auto directory = resolve_cluster(common);
  require_node(require_config(directory), node);
  if (!forced) require_quorum_without(observe(directory, common.timeout), node);
  return act_on_node(common, node, {{"do", "hold"}, {"for_good", true}}, "drained and stopped",
                     std::max(common.timeout, 120000ms));
}

namespace {

/// After its last word, and after a launcher that another command stops.
constexpr auto launcher_end_limit = 10s;

/// Returns whether there was one. It has ended then, with all that it had: its sockets, locks and streams.
bool stop_launcher(const cluster_directory& directory, std::chrono::milliseconds limit) {
  for (const auto until = std::chrono::steady_clock::now() + launcher_end_limit;;) {
    const auto launcher = listener_in(directory.root());
    const auto answer = ask({directory.root(), R"({"do":"down"})"}, limit);
    if (answer.how != control_answer::outcome::absent) {
      require_answer(answer, "the launcher of " + directory.root().string(),
                     "is it stopped? see its pid in up.lock");
      if (await_end(launcher, launcher_end_limit)) return true;
      throw failure(exit_code::unhealthy, "all nodes have ended, but their launcher has not",
                    "does anybody read its output? see its pid in up.lock");
    }
    // One that begins or ends does not listen, and has the lock.
    if (!directory_lock::is_held(directory) || std::chrono::steady_clock::now() >= until) return false;
    std::this_thread::sleep_for(20ms);
  }
}

}  // namespace

exit_code run_down(const common_options& common) {
  const auto directory = resolve_cluster(common);
  require_launcher(directory);
  if (!directory.contact()) require_config(directory);
  const bool ran = stop_launcher(directory, std::max(common.timeout, 120000ms));
  if (common.json)
    std::cout << compact({{"ok", true}, {"was_running", ran}}) << std::endl;
  else
    std::cout << (ran ? "stopped the cluster in " : "nothing runs in ") << directory.root().string()
              << std::endl;
  return exit_code::ok;
}

void show_failure(const failure& what, bool as_json, bool no_colour, const std::string& directory) {
  const auto error = one_line(in_own_words(what.what()));
  const auto advice = one_line(with_commands(what.advice(), directory));
  if (as_json) {
    ordered_json object{
        {"ok", false}, {"error", error}, {"advice", nullptr}, {"exit_code", number(what.code())}};
    if (!advice.empty()) object["advice"] = advice;
    std::cerr << compact(object) << std::endl;
    return;
  }
  const bool colour = wants_colour(STDERR_FILENO, no_colour);
  std::cerr << tinted(program_name() + ":", tint::bad, colour) << " " << error << std::endl;
  if (!advice.empty()) std::cerr << "  " << advice << std::endl;
}

}  // namespace bulwark::cluster
