// SPDX-License-Identifier: BSD-3-Clause
#include "logging.hpp"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <unistd.h>
#include <csignal>

#include <chrono>
#include <cstdio>
#include <deque>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/trace_scope.hpp"
#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/cluster/output_relay.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/node/application_log.hpp"
#include "end_cause.hpp"

namespace bulwark {

void log_debug(std::string_view text) { spdlog::debug("{}", text); }
void log_info(std::string_view text) { spdlog::info("{}", text); }
void log_warning(std::string_view text) { spdlog::warn("{}", text); }
void log_error(std::string_view text) { spdlog::error("{}", text); }

}  // namespace bulwark

namespace bulwark::node {

namespace {

/// For a reader that is slow to take a node's last line.
constexpr std::chrono::milliseconds flush_limit{1000};

/// The message as the inside of a JSON string.
class json_message final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& msg, const std::tm&, spdlog::memory_buf_t& out) override {
    const std::string text{msg.payload.data(), msg.payload.size()};
    // JSON itself minds only some of what acts on a terminal.
    const bool acts = cluster::one_line(text) != text;
    const auto quoted = nlohmann::json(text).dump(-1, ' ', acts, nlohmann::json::error_handler_t::replace);
    out.append(quoted.data() + 1, quoted.data() + quoted.size() - 1);
  }

  [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<json_message>();
  }
};

/// The message on one line, whatever it quotes.
class text_message final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& msg, const std::tm&, spdlog::memory_buf_t& out) override {
    const auto text = cluster::one_line({msg.payload.data(), msg.payload.size()});
    out.append(text.data(), text.data() + text.size());
  }

  [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<text_message>();
  }
};

/// Adds the ID of the current trace, if there is one.
class trace_field final : public spdlog::custom_flag_formatter {
 public:
  explicit trace_field(bool is_json) : is_json_{is_json} {}

  void format(const spdlog::details::log_msg&, const std::tm&, spdlog::memory_buf_t& out) override {
    const auto id = request_tracing::current().trace_id();
    if (id.empty()) return;
    const auto text = is_json_ ? R"(,"trace_id":")" + id + '"' : "trace=" + id + ' ';
    out.append(text.data(), text.data() + text.size());
  }
  [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<trace_field>(is_json_);
  }

 private:
  bool is_json_;
};

std::unique_ptr<spdlog::pattern_formatter> make_formatter(const node_options& options) {
  const auto node = "n" + std::to_string(options.id);
  auto formatter = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
  formatter->add_flag<trace_field>('~', options.format == log_format::json_lines);
  if (options.format == log_format::json_lines) {
    formatter->add_flag<json_message>('*').set_pattern(
        "{\"ts\":\"%Y-%m-%dT%H:%M:%S.%eZ\",\"level\":\"%l\",\"node\":\"" + node +
        "\",\"thread\":%t%~,\"msg\":\"%*\"}");
  } else {
    formatter->add_flag<text_message>('*').set_pattern("%Y-%m-%dT%H:%M:%S.%eZ %-5l " + node + " %~%*");
  }
  return formatter;
}

/// Tells in the form of the log how much of it nobody read.
cluster::line_queue::loss_line loss_line(const node_options& options) {
  return [formatter = std::shared_ptr{make_formatter(options)}](std::uint64_t lines) {
    const auto text = std::to_string(lines) + " lines were left out here, as nobody read them in time";
    spdlog::memory_buf_t line;
    formatter->format({"bulwark", spdlog::level::warn, text}, line);
    return std::string{line.data(), line.size()};
  };
}

/// Never destroyed, as threads may still log while the process ends.
struct kept_lines {
  static kept_lines& of_process() {
    static auto& all = *new kept_lines;
    return all;
  }

  void add(std::string_view line) {
    const std::lock_guard guard{mutex};
    if (lines.size() == 1000) lines.pop_front();
    lines.emplace_back(line.substr(0, std::min<std::size_t>(line.size() - 1, 2000)));
    ++last;
  }

  std::mutex mutex;
  std::deque<std::string> lines;
  std::uint64_t last = 0;
};

/// Writes to standard error, and passes on what a node ends with.
class log_sink final : public spdlog::sinks::base_sink<std::mutex> {
 private:
  void sink_it_(const spdlog::details::log_msg& msg) override {
    if (msg.level < spdlog::level::critical) return write(msg);
    std::string text{msg.payload.data(), msg.payload.size()};
    const auto cause = process_end_cause().latest();
    if (cause) text += "; " + cause->text();
    auto whole = msg;
    whole.payload = text;
    write(whole);
    cluster::launcher_link::of_process().leave({text, cause && cause->is_lasting()});
    finish_output();
  }

  void write(const spdlog::details::log_msg& msg) {
    spdlog::memory_buf_t line;
    formatter_->format(msg, line);
    std::fwrite(line.data(), 1, line.size(), stderr);
    kept_lines::of_process().add({line.data(), line.size()});
  }

  void flush_() override { std::fflush(stderr); }
};

/// Of this process, once it logs; kept to its end.
std::unique_ptr<cluster::output_relay> relay;

}  // namespace

void set_up_logging(const node_options& options) {
  using cluster::output_relay;
  // The launcher reads what a node of its own says on standard output.
  const bool is_launched = cluster::launcher_link::of_process().exists();
  if (!relay)
    relay = std::make_unique<output_relay>(
        loss_line(options), is_launched ? output_relay::which::errors : output_relay::which::both);
  // The first process of a container cannot abort itself, and its end kills the relay.
  if (::getpid() == 1)
    std::signal(SIGABRT, [](int) {
      relay->flush(flush_limit);
      ::_exit(128 + SIGABRT);
    });
  auto logger = std::make_shared<spdlog::logger>("bulwark", std::make_shared<log_sink>());
  logger->set_formatter(make_formatter(options));
  logger->set_level(spdlog::level::from_str(options.log_level == "error" ? "err" : options.log_level));
  logger->flush_on(spdlog::level::trace);
  spdlog::set_default_logger(std::move(logger));
  for (const auto& doubt : options.doubts()) {
    spdlog::warn("{}", doubt);
    process_warnings().warn({.about = "options", .level = warning_level::note, .text = doubt});
  }
}

std::pair<std::uint64_t, std::vector<std::string>> recent_lines(std::uint64_t after, std::size_t newest) {
  auto& all = kept_lines::of_process();
  const std::lock_guard guard{all.mutex};
  const auto count =
      std::min<std::uint64_t>({all.last - std::min(after, all.last), newest, all.lines.size()});
  return {all.last, {all.lines.end() - static_cast<std::ptrdiff_t>(count), all.lines.end()}};
}

void finish_output() {
  std::fflush(stdout);  // not all there is: somebody may hold standard input, and wait for it
  std::fflush(stderr);
  if (relay) relay->flush(flush_limit);
}

}  // namespace bulwark::node
