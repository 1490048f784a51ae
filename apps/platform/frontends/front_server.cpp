// SPDX-License-Identifier: BSD-3-Clause
#include "front_server.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <caf/all.hpp>
#include <climits>
#include <fstream>
#include <stdexcept>
#include <vector>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/replicated_error.hpp"

namespace bulwark::fronts {
namespace {

struct front_tasks {
  std::vector<std::function<void(service_actor*)>> batch;
};

}  // namespace
}  // namespace bulwark::fronts

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::fronts::front_tasks)

namespace bulwark::fronts {

namespace {

/// Reserves file descriptors for the log and the peers. A new socket gets the lowest free descriptor, so its
/// number shows how many are in use.
int descriptors_for_clients() {
  constexpr rlim_t reserved = 256;
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return INT_MAX;
  return static_cast<int>(std::min<rlim_t>(files.rlim_cur - std::min(reserved, files.rlim_cur / 2), INT_MAX));
}

net::server_settings server_settings_of(const front_options& options) {
  return {.name = "a frontend",
          .tls = {options.tls_cert, options.tls_key, options.tls_ca},
          .connections_max = options.connections_max,
          .descriptors_max = descriptors_for_clients(),
          .buffered_bytes_max = options.buffered_bytes_max,
          .idle_timeout = options.idle_limit};
}

std::string read_token(const std::string& file) {
  if (file.empty()) return {};
  std::ifstream input{file};
  if (!input) throw std::runtime_error{"the token file " + file + " cannot be read"};
  std::string token(1100, '\0');
  token.resize(static_cast<std::size_t>(input.read(token.data(), std::ssize(token)).gcount()));
  if (token.starts_with("\xEF\xBB\xBF")) token.erase(0, 3);
  token.erase(token.find_last_not_of(" \t\r\n") + 1);
  if (token.size() < 16 || token.size() > 1024 ||
      !std::ranges::all_of(token, [](char character) { return character > ' ' && character <= '~'; }))
    throw std::runtime_error{
        "the token file " + file +
        " has no valid token; expected 16 to 1024 ASCII letters, digits or punctuation marks"};
  return token;
}

class front_actor final : public service_actor {
 public:
  front_actor(caf::actor_config& config, std::shared_ptr<server> listener)
      : service_actor{config}, server_{std::move(listener)} {}

  const char* name() const override { return "bulwark.front"; }

  caf::behavior make_behavior() override {
    server_->attach(caf::actor{this});
    return {[this](const front_tasks& tasks) {
      for (const auto& task : tasks.batch) task(this);
    }};
  }

  void on_exit() override {
    if (server_) std::exchange(server_, nullptr)->shut_down();
  }

 private:
  std::shared_ptr<server> server_;
};

/// Throws std::invalid_argument.
peer_address listen_address_of(const std::string& name, const front_options& options, std::uint32_t node) {
  const std::uint64_t port = options.port != 0 ? options.port : std::uint64_t{options.base_port} + node;
  if (port > 65535) throw std::invalid_argument{"--" + name + "-base-port plus the node ID exceeds 65535"};
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(options.host, error);
  if (error)
    throw std::invalid_argument{"--" + name + "-host is \"" + options.host + "\"; expected an IP address"};
  if (options.tls_cert.empty() != options.tls_key.empty() ||
      (options.tls_cert.empty() && !options.tls_ca.empty()))
    throw std::invalid_argument{"TLS requires both --" + name + "-tls-cert and --" + name + "-tls-key"};
  if (!address.is_loopback() && !(name == "http" && options.authenticate) && options.token_file.empty() &&
      options.tls_ca.empty())
    throw std::invalid_argument{"--" + name + "-host is " + options.host +
                                ", which other machines can reach; expected 127.0.0.1, --" + name +
                                "-token-file or --" + name + "-tls-ca"};
  return {address.to_string(), static_cast<std::uint16_t>(port)};
}

}  // namespace

server::server(front_options frontend_options, const peer_address& address, services node,
               connection_factory factory)
    : net::server{server_settings_of(frontend_options)},
      options{std::move(frontend_options)},
      port{address.port},
      token_{read_token(options.token_file)},
      node_{std::move(node)},
      factory_{std::move(factory)} {
  listen(address);
}

void server::attach(const caf::actor& actor) {
  actor_ = actor.address();
  drain_hold_ = node_.hold_drain();
  start();
}

void server::shut_down() {
  stop();
  answers_.reset();  // Its requests refer to this server.
  drain_hold_.reset();
}

bool server::is_token(std::string_view candidate) const {
  auto differs = static_cast<unsigned>(candidate.size() != token_.size());
  for (std::size_t index = 0; index < candidate.size() && has_token(); ++index)
    differs |= static_cast<unsigned char>(candidate[index] ^ token_[index % token_.size()]);
  return differs == 0;
}

std::shared_ptr<net::connection> server::make_connection(net::tcp::socket socket) {
  return factory_(std::static_pointer_cast<server>(shared_from_this()), std::move(socket));
}

bool server::admits_request(flood_filter::client& sender) {
  const auto now = std::chrono::steady_clock::now();
  const auto queue_time = process_shedding().queue_time.load();
  if (queue_time == duration::zero() || floods_.admits(sender, now)) {
    const auto started = started_requests_.exchange(0, std::memory_order_relaxed);
    waiting_requests_ -= started;
    admission_.on_served(started, waiting_requests_, now);
    if (admission_.admits(waiting_requests_, queue_time, now)) return true;
  }
  ++process_shedding().refused_requests;
  return false;
}

void server::count_answer(flood_filter::client& sender, bool is_refusal) {
  if (is_refusal) {
    flood_filter::on_refused(sender, std::chrono::steady_clock::now());
  } else {
    floods_.on_served();
  }
}

bool is_overload_refusal(const caf::error& error) {
  return error == service_error::overloaded || error == consensus::replicated_error::overloaded;
}

void server::run_in_actor(std::function<void(service_actor*)> task) {
  ++waiting_requests_;
  actor_tasks_.push_back(std::move(task));
  if (actor_tasks_.size() > 1) return;
  boost::asio::post(io_, [this] {
    front_tasks tasks{std::exchange(actor_tasks_, {})};
    if (const auto actor = caf::actor_cast<caf::actor>(actor_)) caf::anon_send(actor, std::move(tasks));
  });
}

application_part front_part(const std::string& name, const std::shared_ptr<front_options>& options,
                            std::function<protocol(const services&)> make_protocol) {
  const auto children = [name, options, make_protocol = std::move(make_protocol)](const services& node) {
    if (is_simulated())
      return std::vector{
          simulated_front(name, node, make_protocol(node).answer_simulated, options->answer_limit)};
    if (options->port == 0 && options->base_port == 0) {
      if (options->host != front_options{}.host ||
          !(options->token_file + options->tls_cert + options->tls_key + options->tls_ca +
            options->allowed_hosts)
               .empty())
        spdlog::warn("the options of the {0} frontend have no effect without --{0}-port or --{0}-base-port",
                     name);
      return std::vector<child>{};
    }
    child frontend;
    frontend.spec.id = name + "-front";
    frontend.start = [name, options, node, address = listen_address_of(name, *options, node.node()),
                      factory = make_protocol(node).make_connection](caf::actor_system& system,
                                                                     const caf::actor&) {
      auto listener = std::make_shared<server>(*options, address, node, factory);
      spdlog::info("the {} frontend listens on {}:{}", name, options->host, address.port);
      return caf::actor{system.spawn<front_actor>(std::move(listener))};
    };
    return std::vector{std::move(frontend)};
  };
  return {.children = children,
          .is_front = true,
          .options = {
              bind_option(name + "-port", options->port,
                          "port of the " + name + " frontend; 0 uses the base port"),
              bind_option(name + "-base-port", options->base_port,
                          "node N listens on this port plus N; without either port, the frontend is off"),
              bind_option(name + "-host", options->host,
                          "IP address to listen on; a non-loopback address requires authentication"),
              bind_option(name + "-token-file", options->token_file,
                          "file with the token that clients must send"),
              bind_option(name + "-tls-cert", options->tls_cert, "server certificate (PEM); enables TLS"),
              bind_option(name + "-tls-key", options->tls_key, "private key of the server certificate (PEM)"),
              bind_option(name + "-tls-ca", options->tls_ca,
                          "CA certificate (PEM); clients must present a certificate from this CA")}};
}

}  // namespace bulwark::fronts
