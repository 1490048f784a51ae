// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/command_line.hpp"

#include <CLI/CLI.hpp>
#include <exception>
#include <functional>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bulwark/cluster/checked_output.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "commands/common_line.hpp"
#include "growing_line.hpp"
#include "help_text.hpp"
#include "up_line.hpp"

namespace bulwark {

namespace {

using cluster::common_options;
using cluster::exit_code;
using cluster::failure;
using cluster::in_own_words;
using cluster::program_name;

constexpr const char* after_all =
    "Exit codes: 0 ok, 1 unhealthy or failed, 2 wrong usage, 3 nobody to ask, 4 no quorum.\n"
    "More on a command: `bulwark COMMAND --help`";

/// The command line as CLI11 knows it, and what it leads to.
class command_line {
 public:
  command_line(cluster::node_line_reader drain_time,
               const std::vector<std::pair<std::string, std::string>>& others, command_helps helps)
      : app_(program_name() + ": services that survive faults, on a replicated log", program_name()),
        up_(std::move(drain_time)),
        helps_(std::move(helps)) {
    app_.require_subcommand(0, 1);
    // As everywhere: of an option given twice, the last one counts. Scripts rely on it to override what they
    // pass on.
    app_.option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
    app_.footer(in_own_words(after_all));
    app_.set_help_all_flag("--help-all", "Show the options of all commands");
    add_common(app_);
    app_.add_flag("--version", wants_version_, "Print the version");
    add_up();
    add_looking();
    add_breaking();
    growing_.add_to(
        common_, [this](auto name, auto help, auto action) -> CLI::App& { return add(name, help, action); });
    add_rest();
    // Only listed here: they are told apart before, and read their own options.
    app_.add_subcommand("node", in_own_words("Run one node in the foreground; see `bulwark node --help`"));
    app_.add_subcommand("create", "Found a cluster that other machines can join, and run its first node");
    app_.add_subcommand("join", "Join a cluster by the line that `invite` has printed, and run the node");
    for (const auto& [name, help] : others) {
      const auto own =
          app_.get_subcommands([&name = name](const CLI::App* one) { return one->get_name() == name; });
      for (auto* one : own) app_.remove_subcommand(one);  // the caller's comes first
      app_.add_subcommand(name, help);
    }
  }

  exit_code run(int argc, char** argv) {
    try {
      app_.parse(argc, argv);
    } catch (const CLI::CallForAllHelp&) {
      std::cout << all_help(app_, helps_);
      return exit_code::ok;
    } catch (const CLI::Success& e) {  // --help
      app_.exit(e);
      return exit_code::ok;
    } catch (const CLI::ParseError& e) {
      throw failure(exit_code::usage, e.what(), "see `bulwark --help`, or `bulwark COMMAND --help`");
    }
    if (format_ != "table" && format_ != "json")
      throw failure(exit_code::usage, "-o " + format_ + ": unknown format", "expected table or json");
    common_.json = format_ == "json";
    warn_of_unused_options();
    if (wants_version_) return print_version();
    if (action_) return action_();
    std::cout << app_.help() << std::flush;
    return exit_code::usage;
  }

  /// Before the parse has succeeded, failures too are shown as the user seems to want them.
  static bool asks_for_json(int argc, char** argv) {
    for (int i = 1; i < argc; ++i) {
      const std::string_view word = argv[i];
      const std::string_view next = i + 1 < argc ? argv[i + 1] : "";
      if (word == "-ojson" || word == "--output=json") return true;
      if ((word == "-o" || word == "--output") && next == "json") return true;
    }
    return false;
  }

  bool no_colour() const { return common_.no_colour; }

  /// Where --dir points, for commands in messages; empty if it was left out.
  std::string directory() const {
    return common_.directory.empty() ? "" : cluster::resolve_directory(common_.directory).root().string();
  }

 private:
  /// Earlier releases accepted these combinations, so they are not errors.
  void warn_of_unused_options() const {
    const auto* up = app_.get_subcommand("up");
    if (up->parsed() && up->count("--wait") > 0 && up->count("--detach") == 0)
      std::cerr << "warning: --wait has no effect without -d\n";
    const auto* snapshot = app_.get_subcommand("snapshot");
    if (!app_.got_subcommand("version") && !app_.got_subcommand("help") &&
        !app_.got_subcommand("certificate") && !(snapshot->parsed() && snapshot->got_subcommand("verify")))
      return;
    for (const auto& [flag, value] : {std::pair{"--context", common_.context},
                                      {"--at", common_.at},
                                      {"--token-file", common_.token_file}})
      if (!value.empty()) std::cerr << "warning: " << flag << " has no effect on this command\n";
  }

  void add_common(CLI::App& to) {
    cluster::add_common_options(to, common_, format_, to.get_name() == "ask" ? &node_ : nullptr);
  }

  CLI::App& add(const std::string& name, const std::string& help, std::function<exit_code()> action) {
    auto* sub = app_.add_subcommand(name, in_own_words(help));
    sub->callback([this, action = std::move(action)] { action_ = action; });
    add_common(*sub);
    return *sub;
  }

  void add_wait(CLI::App& to, const std::string& help) {
    to.add_option("--wait", wait_s_, help + " (default 60)")->check(CLI::Range(1, 86400));
  }

  void add_up() {
    auto& up =
        add("up", "Run a cluster on this machine until it is stopped", [this] { return start_cluster(); });
    add_wait(up, "With -d: seconds that getting ready may take");
    up_.add_to(up);
  }

  void add_looking() {
    add("ps", "List the nodes: who leads, who is up, restarts, ballot, chosen, applied",
        [this] { return run_ps(common_); });
    add("status", "Judge the cluster: leader, quorum, laggards, who hears whom; 1 unhealthy, 4 no quorum",
        [this] { return run_status(common_); });
    add("top", "Show status, traffic and crashes, anew each second; q ends it",
        [this] { return run_top(common_); });
    auto& page =
        add("page", "Print where a browser shows the cluster", [this] { return run_page(common_, page_); });
    auto* operate =
        page.add_flag("--operate", page_.may_operate, "With a token by which it may change things");
    page.add_option("--for", page_.seconds, "Seconds until that ends (default 3600)")
        ->check(CLI::Range(1, 30 * 86400))
        ->needs(operate);
    page.add_flag("--revoke", page_.revokes, "End all such tokens")->excludes(operate);
    add("members",
        "List the members as the nodes agreed on them: view, state, incarnation; 1 unless all are up",
        [this] { return run_members(common_); });
    add("services", "List the names that are served, and on which node each is",
        [this] { return run_services(common_); });
    auto& ask = add("ask", "Send a text to a service and print what it answers",
                    [this] { return run_ask(common_, service_, text_, node_); });
    ask.add_option("SERVICE", service_, in_own_words("A name as `bulwark services` shows it"))->required();
    ask.add_option("TEXT", text_, "What the service gets, as a std::string; nothing if left out");
    auto& tree = add("tree", "Draw the supervision tree of a node, or of all",
                     [this] { return run_tree(common_, node_); });
    tree.add_option("NODE", node_, "n1, n2, …");
    auto& events = add("events", "Print what supervisors did lately: starts, ends, restarts",
                       [this] { return run_events(common_, node_, lines_, follow_); });
    events.add_option("NODE", node_, "n1, n2, …; all if left out");
    events.add_flag("-f,--follow", follow_, "Go on printing what happens");
    events.add_option("-n,--lines", lines_, "Events per node to begin with (default 100)");
    auto& logs = add("logs", "Print the end of the nodes' logs",
                     [this] { return run_logs(common_, node_, lines_, follow_); });
    logs.add_option("NODE", node_, "n1, n2, …; all if left out");
    logs.add_flag("-f,--follow", follow_, "Go on printing what is added");
    logs.add_option("-n,--lines", lines_, "Lines per node to begin with (default 100)");
  }

  void add_breaking() {
    auto& kill = add("kill", "Send a signal to a node's process (SIGKILL), or crash one actor in it",
                     [this] { return run_kill(common_, node_, signal_); });
    kill.add_option("TARGET", node_, in_own_words("n2, or n2/ACTOR as `bulwark tree` shows it"))->required();
    kill.add_option("--signal", signal_, "KILL (default), TERM, …, or a number; for a process only");
    const auto on_node = [this](const std::string& name, const std::string& help, auto command) {
      add(name, help, [this, command] { return command(common_, node_); })
          .add_option("NODE", node_, "n1, n2, …")
          ->required();
    };
    on_node("pause", "Stop a node's process in its tracks (SIGSTOP)", cluster::run_pause);
    on_node("resume", "Let a paused node go on (SIGCONT)", cluster::run_resume);
    on_node("restart", "Drain a node, stop it, start it again, wait until it is ready", cluster::run_restart);
    on_node("remove", "Take a node that is down off the list of members", cluster::run_remove);
  }

  void add_rest() {
    add_wait(add("rolling-restart",
                 "Restart all nodes, one after the other, without losing the quorum or a request",
                 [this] { return run_rolling_restart(common_, std::chrono::seconds(wait_s_)); }),
             "Seconds that one node may take to come back and catch up");
    auto& drain = add("drain", "Stop a node in an orderly way and leave it stopped, until `restart`",
                      [this] { return run_drain(common_, node_, force_); });
    drain.add_option("NODE", node_, "n1, n2, …")->required();
    drain.add_flag("--force", force_, "Also if the others cannot go on without it");
    add_rebuild();
    auto& leader =
        *app_.add_subcommand("leader", in_own_words("Work on who leads: `bulwark leader move NODE`"));
    leader.require_subcommand(1);
    auto* move = leader.add_subcommand("move", "Let another node lead; requests wait for a moment meanwhile");
    move->callback([this] { action_ = [this] { return run_leader_move(common_, node_); }; });
    add_common(*move);
    move->add_option("NODE", node_, "n1, n2, …")->required();
    add_member();
    auto& log = *app_.add_subcommand(
        "log", in_own_words("Look at what a node has on disk: `bulwark log inspect NODE`"));
    log.require_subcommand(1);
    auto* inspect = log.add_subcommand(
        "inspect", "Print segments, snapshots and damage of a log, also while its node runs; 1 if damaged");
    inspect->callback([this] { action_ = [this] { return run_log_inspect(common_, node_, records_); }; });
    add_common(*inspect);
    inspect->add_option("WHERE", node_, "n1, n2, …, or the data directory of a node")->required();
    inspect->add_flag("--records", records_, "Print each record, too");
    add("metrics", "Print what the nodes measure, as text for Prometheus",
        [this] { return run_metrics(common_); });
    add("hash", "Compare the states of all nodes at one slot of the log; 1 if two differ",
        [this] { return run_hash(common_); });
    add_snapshot();
    add_certificate();
    add("down", "Stop all nodes and the launcher", [this] { return run_down(common_); });
    add("version", "Print the version", [this] { return print_version(); });
    add("help", "Explain a command", [this] { return print_help(); })
        .add_option("COMMAND", help_on_, "As in `member add`")
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  }

  void add_rebuild() {
    auto& rebuild =
        add("rebuild", "Set the damaged log of a node aside; bring it back without a vote, then with it",
            [this] { return run_rebuild(common_, node_, force_, std::chrono::seconds(wait_s_)); });
    rebuild.add_option("NODE", node_, "n1, n2, …")->required();
    rebuild.add_flag("--force", force_, "Also if its log is not damaged");
    add_wait(rebuild, "Seconds that one step may take");
  }

  void add_member() {
    auto& member = *app_.add_subcommand("member", in_own_words("Work on who votes: `bulwark member list`"));
    member.require_subcommand(1);
    auto* list = member.add_subcommand("list", "List who votes, who learns, and who does neither");
    list->callback([this] { action_ = [this] { return run_member_list(common_); }; });
    add_common(*list);
    using kind = cluster::member_goal::kind;
    const auto change = [&](const std::string& name, const std::string& help, kind wanted) -> CLI::App& {
      auto* sub = member.add_subcommand(name, help);
      sub->callback([this, wanted] { action_ = [this, wanted] { return change_members(wanted); }; });
      add_common(*sub);
      sub->add_option("NODE", node_, "n1, n2, …")->required();
      add_wait(*sub, "Seconds that it may take");
      return *sub;
    };
    change("add", "Let a node learn, and vote once it has caught up", kind::votes)
        .add_flag("--learner", learner_, "It only learns");
    change("remove", "Take a node out; it goes on following until it is stopped", kind::is_gone);
    change("replace", "Let another node vote in the place of one, in one step", kind::is_replaced)
        .add_option("BY", other_node_, "The node that votes from then on")
        ->required();
  }

  void add_snapshot() {
    auto& snapshot = *app_.add_subcommand(
        "snapshot",
        in_own_words(
            "Save the state to a file: `bulwark snapshot save FILE`; `up --restore FILE` begins with it"));
    snapshot.require_subcommand(1);
    const auto on_file = [&](const std::string& name, const std::string& help, auto command) -> CLI::App& {
      auto* sub = snapshot.add_subcommand(name, in_own_words(help));
      sub->callback([this, command] { action_ = [this, command] { return command(common_, node_); }; });
      add_common(*sub);
      sub->add_option("FILE", node_, "The file")->required();
      return *sub;
    };
    on_file("save", "Write the state of the node that leads to a file",
            [this](const common_options& common, const std::string& file) {
              return other_node_.empty() ? run_snapshot_save(common, file)
                                         : run_snapshot_save_from(common, file, other_node_);
            })
        .add_option("--from", other_node_,
                    "Of this node, whether it leads or not: when most others are lost");
    on_file("verify", "Read such a file and say what is in it; 1 if it is damaged",
            cluster::run_snapshot_verify);
    up_.add_shape(on_file(
        "restore", "Prepare a new cluster (--dir) that begins with such a file; `bulwark up` starts it",
        [this](const common_options& common, const std::string& file) {
          return run_snapshot_restore(common, file, up_.wish());
        }));
  }

  void add_certificate() {
    auto& certificate = *app_.add_subcommand(
        "certificate",
        in_own_words(
            "Work on who nodes are to each other (TLS): `bulwark certificate make --dir D --nodes 3`"));
    certificate.alias("certificates");
    certificate.require_subcommand(1);
    auto* make = certificate.add_subcommand(
        "make", "Make an authority and a certificate per node, as far as they are not there, or end soon");
    make->callback([this] { action_ = [this] { return run_certificate_make(common_, certificates_); }; });
    make->add_option("--dir", certificates_.directory, "Where the files go")->required();
    make->add_option("--nodes", certificates_.nodes, "For n1 to this")->required()->check(CLI::Range(1, 999));
    make->add_option("--cluster", certificates_.cluster,
                     "Name of the cluster, as in --cluster-id of its nodes (default: default)");
    make->add_option("--days", certificates_.days, "How long those of nodes hold (default 365)")
        ->check(CLI::Range(1, 3650));
    make->add_option("-o,--output", format_, "table (default) or json");
    auto* show =
        certificate.add_subcommand("show", "Print whose a certificate is and when it holds; 1 if not now");
    show->callback([this] { action_ = [this] { return run_certificate_show(common_, node_); }; });
    show->add_option("FILE", node_, "The file (PEM)")->required();
    show->add_option("-o,--output", format_, "table (default) or json");
  }

  exit_code change_members(cluster::member_goal::kind wanted) {
    if (learner_) wanted = cluster::member_goal::kind::learns;
    return run_member_change(common_, {wanted, node_, other_node_}, std::chrono::seconds(wait_s_));
  }

  exit_code start_cluster() {
    if (!common_.at.empty() || !common_.context.empty() || !common_.token_file.empty())
      throw failure(exit_code::usage, "`up` runs a cluster on this machine only");
    return run_up(common_, up_.chosen(std::chrono::seconds(wait_s_)));
  }

  exit_code print_version() const {
    std::cout << (common_.json ? R"({"name":"bulwark","version":")" BULWARK_VERSION "\"}"
                               : "bulwark " BULWARK_VERSION)
              << std::endl;
    return exit_code::ok;
  }

  exit_code print_help() const {
    const CLI::App* about = &app_;
    for (const auto& word : help_on_) {
      const auto named = about->get_subcommands([&](const CLI::App* one) { return one->check_name(word); });
      if (named.empty())
        throw failure(exit_code::usage, "there is no command \"" + word + "\"", "see `bulwark --help`");
      about = named.front();
    }
    std::cout << help_of(*about, helps_) << std::flush;
    return exit_code::ok;
  }

  CLI::App app_;
  common_options common_;
  up_line up_;
  growing_line growing_;
  cluster::certificate_options certificates_;
  cluster::page_options page_;
  std::string format_ = "table";
  int wait_s_ = 60;
  std::string node_;  ///< the positional argument of most commands
  std::string service_;
  std::string text_;
  std::string signal_;
  std::size_t lines_ = 100;
  bool follow_ = false;
  bool records_ = false;
  bool learner_ = false;
  bool force_ = false;
  std::string other_node_;
  bool wants_version_ = false;
  std::vector<std::string> help_on_;
  const command_helps helps_;
  std::function<exit_code()> action_;
};

}  // namespace

int run_command_line(int argc, char** argv, cluster::node_line_reader drain_time,
                     const std::vector<std::pair<std::string, std::string>>& others, command_helps helps) {
  cluster::own_command();  // as of where the user stands
  const bool json = command_line::asks_for_json(argc, argv);
  command_line line{std::move(drain_time), others, std::move(helps)};
  cluster::checked_output output;
  const auto fail = [&](const failure& why) {
    std::cout.flush();  // what was said before comes before
    show_failure(why, json, line.no_colour(), line.directory());
    return number(why.code());
  };
  int code = 0;
  try {
    code = number(line.run(argc, argv));
  } catch (const failure& e) {
    code = fail(e);
  } catch (const std::exception& e) {
    code = fail(failure(exit_code::unhealthy, e.what()));
  }
  const auto lost = output.finish();
  if (lost.empty()) return code;
  fail(failure(exit_code::unhealthy, "the output cannot be written: " + lost));
  return code == 0 ? number(exit_code::unhealthy) : code;
}

}  // namespace bulwark
