// SPDX-License-Identifier: BSD-3-Clause
#include "control_socket.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <string>
#include <thread>
#include <utility>

#include "admin/json_fields.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/cluster/control_server.hpp"
#include "group_json.hpp"

namespace bulwark::node {

using nlohmann::json;

namespace {

/// Of the loop once the socket is closed; a client that goes on asking holds up no end.
constexpr int last_steps_max = 1000;

/// A reply that is still owed. It holds a session of the socket, which must not outlive the event loop: the
/// loop goes last, however late the reply comes.
struct owed_reply {
  std::shared_ptr<boost::asio::io_context> loop;
  cluster::control_server::reply send;

  void operator()(const json& answer) const {
    boost::asio::post(*loop, [send = send, text = cluster::compact(answer)] { send(text); });
  }
};

}  // namespace

struct control_socket::impl {
  impl(const std::filesystem::path& directory, take_function taker)
      : take{std::move(taker)},
        server{*loop, directory,
               [this](const std::string& line, const cluster::control_server::reply& reply) {
                 const auto thrown = contain("a control request", [&] { receive(line, reply); });
                 if (!thrown.empty()) reply(cluster::compact(failure(thrown)));
               }},
        thread{[this] { loop->run(); }} {}

  ~impl() {
    loop->stop();
    thread.join();
    // Answers that are ready still go out: whose request was read cannot tell otherwise what came of it.
    server.close();
    loop->restart();
    for (int left = last_steps_max; left > 0 && loop->poll_one() > 0; --left) continue;
  }

  void receive(const std::string& line, cluster::control_server::reply reply) {
    auto request = json::parse(line, nullptr, false);
    if (!request.is_object() || !request.value("do", json{}).is_string())
      return reply(failure("expected one JSON object a line with the field \"do\"").dump());
    request["local_user"] = server.requesting_user();
    take(std::move(request), owed_reply{loop, std::move(reply)});
  }

  const take_function take;
  const std::shared_ptr<boost::asio::io_context> loop = std::make_shared<boost::asio::io_context>(1);
  const boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{loop->get_executor()};
  cluster::control_server server;
  std::thread thread;
};

control_socket::control_socket(const std::filesystem::path& directory, take_function take)
    : impl_{std::make_unique<impl>(directory, std::move(take))} {}
control_socket::~control_socket() = default;

}  // namespace bulwark::node
