// SPDX-License-Identifier: BSD-3-Clause
#include "process_channel.hpp"

#include <algorithm>

#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/trace_scope.hpp"
#include "crashes/crash_record.hpp"

namespace bulwark::child_processes {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t log_line_bytes_max = 8192;
/// A longer wait means that this process was paused, perhaps together with the child.
constexpr duration counted_wait_max = 250ms;
/// A process has this long to record its stack before it is killed.
constexpr duration stack_timeout = 100ms;
/// A process closes its socket shortly before its exit is reported.
constexpr duration exit_timeout = 2s;

}  // namespace

process_channel::process_channel(std::string label, std::unique_ptr<worker_process> process,
                                 std::unique_ptr<process_protocol> protocol, const process_options& limits)
    : label_{std::move(label)},
      process_{std::move(process)},
      protocol_{std::move(protocol)},
      limits_{limits} {}

caf::error process_channel::send(process_frame frame) {
  if (frame.kind == frame_kind::resume) is_handling_message_ = is_in_own_turn_ = false;
  const bool is_message = frame.kind == frame_kind::message;
  std::string bytes;
  if (auto problem = protocol_->encode(std::move(frame), bytes)) return problem;
  if (bytes.empty()) return {};
  if (is_message && !is_busy()) measured_until_ = std::chrono::steady_clock::now();
  if (is_message) is_handling_message_ = true;
  const std::lock_guard guard{send_mutex_};
  was_message_sent_last_ = is_message;
  process_->send(bytes);
  return {};
}

void process_channel::ask_to_exit() {
  measured_until_ = std::chrono::steady_clock::now();
  is_stopping_ = true;
  process_->close_input();
}

std::vector<process_frame> process_channel::receive(std::chrono::milliseconds timeout) {
  std::vector<process_frame> frames;
  if (!violation_.empty()) return frames;
  const bool was_busy = is_busy() || is_stopping_;
  // A spare may already have said that it is ready.
  process_->wait(is_ready_ || process_->received.empty() ? timeout : 1ms);
  const auto now = std::chrono::steady_clock::now();
  const auto waited = std::min(now - std::exchange(measured_until_, now), counted_wait_max);
  if (was_busy) busy_for_ += waited;
  if (process_->has_closed_socket()) closed_for_ += waited;
  decode(frames);
  if (has_ended()) return frames;
  check_limits();
  if (has_ended()) decode(frames);  // The process may have gone on until it was killed.
  return frames;
}

void process_channel::decode(std::vector<process_frame>& frames) {
  log_output();
  auto& input = process_->received;
  std::size_t used = 0, tracked = frames.size();
  try {
    while (const auto size = protocol_->decode(std::string_view{input}.substr(used), frames)) {
      used += size;
      while (tracked < frames.size()) track_turns(frames[tracked++]);
    }
  } catch (const std::exception& problem) {
    violation_ = std::string{"broke the protocol ("} + problem.what() + ')';
    is_in_own_turn_ = false;  // Nobody knows what it has done since.
  }
  if (used > 0) input.substr(used).swap(input);
  std::erase_if(frames, [this](const process_frame& frame) {
    if (frame.kind != frame_kind::log) return false;
    const request_tracing::scope traced{frame.trace ? frame.trace : request_tracing::current()};
    // A critical line would be taken for the reason why the node exits.
    const auto level =
        static_cast<spdlog::level::level_enum>(std::min<int>(frame.log_level, spdlog::level::err));
    spdlog::log(level, "{}: {}", label_, std::string_view{frame.text}.substr(0, log_line_bytes_max));
    return true;
  });
}

void process_channel::track_turns(const process_frame& frame) {
  switch (frame.kind) {
    case frame_kind::ready:
      is_ready_ = true;
      last_line_.clear();
      break;
    case frame_kind::turn_began: is_in_own_turn_ = true; break;
    case frame_kind::turn_failed:
      if (frame.id != 0) is_handling_message_ = false;
      break;
    case frame_kind::turn_ended:
      if (frame.id == 0) {
        is_in_own_turn_ = false;
      } else {
        is_handling_message_ = false;
      }
      break;
    default: return;
  }
  if (!is_stopping_) busy_for_ = {};
}

void process_channel::log_output() {
  std::string_view rest = process_->printed;
  while (!rest.empty()) {
    const auto end = rest.substr(0, log_line_bytes_max).find('\n');
    const bool is_whole = end != std::string_view::npos;
    if (!is_whole && rest.size() < log_line_bytes_max && !process_->has_exited()) break;
    const auto line = rest.substr(0, is_whole ? end : log_line_bytes_max);
    if (!line.empty()) spdlog::info("{}: {}", label_, line);
    if (!line.empty() && !is_ready_) last_line_ = one_line(line.substr(0, 300));
    rest.remove_prefix(line.size() + (is_whole ? 1 : 0));
  }
  process_->printed.erase(0, process_->printed.size() - rest.size());
}

void process_channel::check_limits() {
  if (const auto limit = is_ready_ ? limits_.time_limit : limits_.start_timeout; busy_for_ > limit)
    return kill_for(std::string{is_ready_ ? "exceeded its time limit of " : "was not ready within "} +
                    std::to_string(limit / 1ms) + " ms");
  if (closed_for_ > exit_timeout && !is_stopping_) return kill_for("closed its connection");
  const auto now = std::chrono::steady_clock::now();
  if (limits_.memory_max == 0 || now < next_memory_check_) return;
  next_memory_check_ = now + check_period;
  if (process_->memory_bytes() > limits_.memory_max)
    kill_for("exceeded its memory limit of " + std::to_string(limits_.memory_max / 1_MiB) + " MiB");
}

void process_channel::kill_for(std::string violation) {
  violation_ = std::move(violation);
  const auto await_exit = [this](duration timeout) {
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    while (!process_->has_exited() && std::chrono::steady_clock::now() < deadline)
      process_->wait(check_period);
  };
  if (process_->crash_record() >= 0 && is_ready_ && is_busy()) {
    notify({frame_kind::report_stack});
    await_exit(stack_timeout);
  }
  process_->kill();
  await_exit(exit_timeout);
}

bool process_channel::has_left_message_unread() {
  if (!is_handling_message_) return false;
  const std::lock_guard guard{send_mutex_};
  return violation_.empty() && was_message_sent_last_ && process_->has_left_input_unread();
}

std::string process_channel::explain_end() {
  auto end = process_->reap();
  const crashes::crash_record record{process_->crash_record()};
  if (!violation_.empty()) {
    end = violation_ + " and was killed";
  } else if (const auto cause = record.cause(); !cause.empty()) {
    end = "died of " + cause;
  }
  return "process " + std::to_string(process_->pid()) + ' ' + end + record.circumstances() +
         (last_line_.empty() ? "" : "; its last output was: " + last_line_);
}

}  // namespace bulwark::child_processes
