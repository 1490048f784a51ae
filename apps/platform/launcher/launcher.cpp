// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/launcher.hpp"

#include <unistd.h>

#include <algorithm>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <map>
#include <set>
#include <utility>

#include "admin/json_fields.hpp"
#include "admin/node_file.hpp"
#include "bulwark/actors/certificates.hpp"
#include "bulwark/cluster/control_server.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/cluster/ignored_signal.hpp"
#include "bulwark/cluster/log_file.hpp"
#include "leader_watch.hpp"
#include "node_keeper.hpp"

namespace bulwark::cluster {

namespace asio = boost::asio;
using boost::system::error_code;
using clock = std::chrono::steady_clock;

namespace {

std::string refusal(const std::string& error) { return compact({{"ok", false}, {"error", error}}); }
std::string consent() { return compact({{"ok", true}}); }

std::vector<std::filesystem::path> data_directories(const launcher_options& options) {
  std::vector<std::filesystem::path> result;
  for (const auto& node : options.config.nodes) result.push_back(options.directory.node_data(node.id));
  return result;
}

/// Those that none of them knows to be retired.
std::vector<node_entry> nodes_to_run(const launcher_options& options) {
  auto all = options.config.nodes;
  for (const auto& data : data_directories(options)) try {
      if (const auto file = load_node_file(data))
        std::erase_if(all, [&](const node_entry& one) {
          return file->known.has_ended(one.number) || (file->is_retired && file->id == one.number);
        });
    } catch (const std::runtime_error&) {
      // That node says so when it starts.
    }
  if (all.empty())
    throw failure(
        exit_code::unhealthy, "all nodes in " + options.directory.root().string() + " were retired",
        "the cluster continues on its other machines; use `bulwark join` to add this machine again");
  return all;
}

}  // namespace

class launcher::impl {
 public:
  explicit impl(launcher_options options)
      : options_(std::move(options)),
        server_(io_, options_.directory.root(),
                [this](const std::string& request, control_server::reply reply) {
                  serve(request, std::move(reply));
                }),
        watch_(
            io_, data_directories(options_),
            [this](const std::string& leader, const std::string& ballot) { on_leader(leader, ballot); },
            [this] { on_no_leader(); }),
        signals_(io_),
        log_timer_(io_),
        reader_(io_) {
    for (const auto& node : nodes_to_run(options_))
      keepers_.push_back(std::make_unique<node_keeper>(io_, options_, node,
                                                       [this](const launcher_event& e) { on_node(e); }));
  }

  void run(const std::function<void()>& before_last_word) {
    ::signal(SIGPIPE, SIG_IGN);
    if (options_.handle_signals) {
      for (const int signal : {SIGINT, SIGTERM}) signals_.add(signal);
      if (!is_ignored(SIGHUP)) signals_.add(SIGHUP);
      await_signal();
    }
    watch_logs();
    began_ = clock::now();
    for (auto& keeper : keepers_) keeper->start();
    watch_.start();
    while (!all_stopped()) io_.run_one();
    finish(before_last_word);
  }

  void stop(const std::string& why) {
    if (stopping_) return;
    stopping_ = true;
    tell({launcher_event::kind::stopping, {}, 0, why, 0});
    watch_.stop();
    for (auto& keeper : keepers_) keeper->stop();
  }

  void watch_reader(int writing_end, std::function<void()> hung_up) {
    reader_.assign(::dup(writing_end));
    reader_.async_wait(asio::posix::stream_descriptor::wait_error,
                       [call = std::move(hung_up)](error_code error) {
                         if (!error) call();
                       });
  }

 private:
  bool all_stopped() const {
    return stopping_ &&
           std::all_of(keepers_.begin(), keepers_.end(), [](const auto& k) { return k->stopped(); });
  }

  void finish(const std::function<void()>& before_last_word) {
    server_.close();
    if (before_last_word) before_last_word();
    for (const auto& reply : waiting_for_down_) reply(consent());
    // Lets the last answers out, and the sessions end; a client that does not read is not waited for.
    io_.restart();
    io_.run_for(std::chrono::milliseconds(200));
  }

  void await_signal() {
    signals_.async_wait([this](error_code error, int signal) {
      if (error) return;
      if (stopping_)
        for (auto& keeper : keepers_) keeper->kill_now();
      stop(signal == SIGINT ? "interrupted" : "received a signal");
      await_signal();
    });
  }

  void watch_logs() {
    log_timer_.expires_after(std::chrono::seconds(2));
    log_timer_.async_wait([this](error_code error) {
      if (error) return;
      std::vector<std::filesystem::path> files{options_.directory.launcher_log()};
      for (const auto& node : options_.config.nodes) files.push_back(options_.directory.node_log(node.id));
      for (const auto& file : files) {
        try {
          rotate_log(file, options_.log_bytes_max);
        } catch (const std::exception& e) {
          if (std::exchange(log_trouble_, e.what()) != e.what())
            tell({launcher_event::kind::trouble, {}, 0, std::string("cannot rotate a log: ") + e.what(), 0});
        }
      }
      watch_logs();
    });
  }

  void tell(const launcher_event& event) {
    if (options_.on_event) options_.on_event(event);
  }

  void on_node(const launcher_event& event) {
    using kind = launcher_event::kind;
    if (event.what == kind::node_ready) {
      were_ready_.insert(event.id);
      failed_.erase(event.id);
    } else if (event.what == kind::node_ended && !were_ready_.contains(event.id)) {
      failed_[event.id] = {event.text, event.is_lasting};
    }
    tell(event);
    check_readiness();
  }

  void on_leader(const std::string& leader, const std::string& ballot) {
    told_problems_.clear();
    tell({launcher_event::kind::leader_changed, leader, 0, ballot, 0});
    check_readiness();
  }

  /// The nodes may know why, and what leads on.
  void on_no_leader() {
    for (const auto& [node, about, text] : watch_.problems())
      if (told_problems_.emplace(node, about).second)
        tell({launcher_event::kind::trouble, node, 0,
              text.starts_with(node + " ") ? text : node + ": " + text, 0});
    check_stuck();
  }

  /// One that cannot start does not keep the others from serving, who need not wait for it.
  void check_readiness() {
    check_stuck();
    if (told_ready_ || stopping_ || watch_.leader().empty()) return;
    if (were_ready_.size() + failed_.size() < keepers_.size()) return;
    told_ready_ = true;
    tell({launcher_event::kind::cluster_ready, watch_.leader(), 0, failures(),
          std::chrono::duration<double>(clock::now() - began_).count()});
  }

  std::string failures() const {
    std::string text;
    for (const auto& [id, end] : failed_) text += (text.empty() ? "" : "; ") + id + ": " + end.text;
    return text;
  }

  /// Nobody will lead: all that can start did, and too few of them have their data.
  void check_stuck() {
    if (told_ready_ || told_stuck_ || stopping_ || !watch_.leader().empty()) return;
    const auto lasting =
        std::ranges::count_if(failed_, [](const auto& one) { return one.second.is_lasting; });
    if (were_ready_.size() + static_cast<std::size_t>(lasting) < keepers_.size()) return;
    auto able = were_ready_;
    auto why = failures();
    for (const auto& one : watch_.problems())
      if (one.about == "lost-disk" && able.erase(one.node) > 0)
        why += (why.empty() ? "" : "; ") + one.node + ": its data is lost";
    if (why.empty() || (!able.empty() && watch_.may_elect(able))) return;
    told_stuck_ = true;
    tell({launcher_event::kind::cluster_stuck, {}, 0, why, 0});
  }

  node_keeper* find(const std::string& id) {
    for (auto& keeper : keepers_)
      if (keeper->id() == id) return keeper.get();
    return nullptr;
  }

  std::string list() const {
    nlohmann::ordered_json answer;
    answer["ok"] = true;
    answer["pid"] = ::getpid();
    answer["cluster"] = options_.config.cluster;
    auto& nodes = answer["nodes"] = nlohmann::ordered_json::array();
    for (const auto& keeper : keepers_) nodes.push_back(keeper->report());
    return compact(answer);
  }

  void serve(const std::string& request, control_server::reply reply) {
    const auto parsed = parse_object(request);
    const auto verb = field<std::string>(parsed, "do").value_or("");
    if (verb == "ps") return reply(list());
    if (verb == "down") {
      waiting_for_down_.push_back(std::move(reply));
      return stop("shutdown requested");
    }
    static const std::set<std::string> of_nodes{"kill", "pause", "resume", "restart", "hold"};
    if (!of_nodes.contains(verb))
      return reply(refusal("unknown request: expected one of ps, kill, pause, resume, restart, hold, down"));
    const auto id = field<std::string>(parsed, "node").value_or("");
    auto* keeper = find(id);
    if (!keeper)
      return reply(
          refusal("no node \"" + id + "\": expected n1 to n" + std::to_string(options_.config.nodes.size())));
    if (stopping_) return reply(refusal("the cluster is being stopped"));
    const auto answer = [reply](const std::string& error) {
      reply(error.empty() ? consent() : refusal(error));
    };
    if (verb == "restart") return keeper->restart(answer);
    if (verb == "hold") return keeper->hold(field<bool>(parsed, "for_good").value_or(false), answer);
    if (verb == "pause") return keeper->pause(answer);
    std::int64_t wanted = verb == "resume" ? SIGCONT : SIGKILL;
    if (verb == "kill" && parsed.contains("signal"))
      wanted = field<std::int64_t>(parsed, "signal").value_or(0);
    if (wanted < 1 || wanted >= NSIG)
      return reply(
          refusal("no signal " + std::to_string(wanted) + ": expected 1 to " + std::to_string(NSIG - 1)));
    answer(keeper->signal(static_cast<int>(wanted)));
  }

  launcher_options options_;
  asio::io_context io_{1};
  std::vector<std::unique_ptr<node_keeper>> keepers_;
  control_server server_;
  leader_watch watch_;
  asio::signal_set signals_;
  asio::steady_timer log_timer_;
  asio::posix::stream_descriptor reader_;
  std::vector<control_server::reply> waiting_for_down_;
  std::set<std::string> were_ready_;
  struct failed_start {
    std::string text;
    bool is_lasting = false;
  };
  std::map<std::string, failed_start> failed_;                   ///< nodes that ended and were never ready
  std::set<std::pair<std::string, std::string>> told_problems_;  ///< node and subject, since the last leader
  std::string log_trouble_;
  clock::time_point began_;
  bool told_ready_ = false;
  bool told_stuck_ = false;
  bool stopping_ = false;
};

launcher::launcher(launcher_options options) : impl_(std::make_unique<impl>(std::move(options))) {}
launcher::~launcher() = default;

void launcher::run(const std::function<void()>& before_last_word) { impl_->run(before_last_word); }
void launcher::stop(const std::string& why) { impl_->stop(why); }
void launcher::watch_reader(int writing_end, std::function<void()> hung_up) {
  impl_->watch_reader(writing_end, std::move(hung_up));
}

std::vector<std::string> node_command_line(const launcher_options& options, const node_entry& node) {
  std::string peers;
  for (const auto& other : options.config.nodes)
    if (other.number != node.number)
      peers += (peers.empty() ? "" : ",") + std::to_string(other.number) + "=" + other.listen;
  std::vector<std::string> line{
      "bulwark", "node", "--id", std::to_string(node.number), "--cluster-id", options.config.cluster};
  if (!node.resp.empty()) line.insert(line.end(), {"--resp", node.resp});
  line.insert(line.end(), {"--listen", node.listen, "--data", options.directory.node_data(node.id).string()});
  if (!peers.empty()) line.insert(line.end(), {"--peers", peers});
  // Always said: else a file of theirs, which may change at any time, would decide who must have what was
  // acknowledged.
  const auto count = options.config.voters > 0 ? options.config.voters : options.config.nodes.size();
  std::string voters;
  for (std::size_t number = 1; number <= count; ++number)
    voters += (number > 1 ? "," : "") + std::to_string(number);
  line.insert(line.end(),
              {"--voters", voters, "--accept-quorum", std::to_string(options.config.accept_quorum)});
  if (options.config.tls) {
    const auto files = certificate_files(options.directory.certificates(), node.number);
    line.insert(line.end(), {"--tls-cert", files.certificate.string(), "--tls-key", files.key.string(),
                             "--tls-ca", files.authority.string()});
  }
  line.insert(line.end(), options.node_arguments.begin(), options.node_arguments.end());
  return line;
}

}  // namespace bulwark::cluster
