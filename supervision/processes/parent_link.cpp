// SPDX-License-Identifier: BSD-3-Clause
#include "parent_link.hpp"

#include <spdlog/details/null_mutex.h>
#include <spdlog/sinks/base_sink.h>
#include <sys/socket.h>

#include <array>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/request_context.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/trace_scope.hpp"
#include "bulwark/supervision/keyed_letter.hpp"

namespace bulwark::child_processes {

namespace {

class parent_log_sink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  explicit parent_log_sink(parent_link& link) : link_{link} {}

 private:
  void sink_it_(const spdlog::details::log_msg& line) override {
    link_.notify({.kind = frame_kind::log,
                  .trace = request_tracing::current(),
                  .text = {line.payload.data(), line.payload.size()},
                  .log_level = static_cast<std::uint8_t>(line.level)});
  }
  void flush_() override {}

  parent_link& link_;
};

}  // namespace

void parent_link::use_system(caf::actor_system& system) { system_ = &system; }

void parent_link::forward_log(std::uint8_t level) {
  auto logger = std::make_shared<spdlog::logger>("bulwark", std::make_shared<parent_log_sink>(*this));
  logger->set_level(static_cast<spdlog::level::level_enum>(level));
  spdlog::set_default_logger(std::move(logger));
}

caf::error parent_link::send_with_next(process_frame frame) {
  std::string bytes;
  if (auto problem = binary_protocol{system_}.encode(std::move(frame), bytes)) return problem;
  const std::lock_guard guard{write_mutex_};
  output_ = output_.empty() ? std::move(bytes) : std::move(output_) + bytes;
  return {};
}

caf::error parent_link::send(process_frame frame) {
  if (auto problem = send_with_next(std::move(frame))) return problem;
  const std::lock_guard guard{write_mutex_};
  const auto bytes = std::move(output_);
  output_.clear();
  for (std::string_view rest = bytes; !rest.empty();) {
    const auto size = ::send(socket_, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (size < 0 && errno != EINTR) {
      std::perror("the connection to the parent is broken");
      ::_exit(1);
    }
    if (size > 0) rest.remove_prefix(static_cast<std::size_t>(size));
  }
  return {};
}

bool parent_link::read_frames() {
  std::array<char, 65536> buffer;
  const auto size = ::recv(socket_, buffer.data(), buffer.size(), 0);
  if (size <= 0) return size < 0 && errno == EINTR;
  input_.append(buffer.data(), static_cast<std::size_t>(size));
  std::vector<process_frame> decoded;
  std::size_t used = 0;
  while (const auto length = binary_protocol{system_}.decode(std::string_view{input_}.substr(used), decoded))
    used += length;
  if (used > 0) input_.substr(used).swap(input_);
  std::ranges::move(decoded, std::back_inserter(frames_));
  return true;
}

std::optional<process_frame> parent_link::next_frame() {
  while (!frames_.empty()) {
    auto frame = std::move(frames_.front());
    frames_.pop_front();
    if (frame.kind != frame_kind::answer) return frame;
    deliver_answer(frame.id, std::move(frame.content));
  }
  return std::nullopt;
}

caf::actor parent_link::handle_for(receiver_kind kind, const std::string& name) {
  return make_relay(*system_,
                    [this, kind, name](letter message) { forward(kind, name, std::move(message)); });
}

void parent_link::forward(receiver_kind kind, const std::string& name, letter message) {
  // The spans of this process are not recorded, so the sender's own span must not become a parent.
  process_frame frame{.content = std::move(message.content),
                      .is_request = message.sender && message.id.is_request(),
                      .trace = request_tracing::current(),
                      .text = name,
                      .receiver = kind};
  if (frame.content.match_elements<keyed_letter>()) {
    auto wrapper = frame.content.get_as<keyed_letter>(0);
    frame.receiver = receiver_kind::key;
    frame.key = std::move(wrapper.key);
    frame.content = std::move(wrapper.what.content);
  }
  if (const auto context = errand_of(message.sender, message.id)) {
    frame.timeout = std::max(context->deadline - std::chrono::steady_clock::now(), duration{1});
    if (!frame.trace) frame.trace = context->trace;
  }
  if (frame.is_request) {
    const std::lock_guard guard{requests_mutex_};
    frame.id = ++last_id_;
    requests_.emplace(frame.id, letter{message.sender, message.id});
  }
  const auto id = frame.id;
  // The library's local notifications, such as that of a new job, only save time.
  const bool logs_loss = !frame.is_request && frame.receiver != receiver_kind::local;
  const auto problem = send(std::move(frame));
  if (problem) deliver_answer(id, caf::make_message(problem));
  if (problem && logs_loss)
    complain(name, "a message to \"" + name + "\" was dropped: " + error_text(problem));
}

void parent_link::deliver_answer(std::uint64_t id, caf::message content) {
  std::unique_lock guard{requests_mutex_};
  const auto request = requests_.extract(id);
  guard.unlock();
  if (request) answer_letter(request.mapped(), std::move(content));
}

}  // namespace bulwark::child_processes
