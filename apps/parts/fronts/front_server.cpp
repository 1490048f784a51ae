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

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/spdlog.hpp"

namespace bulwark::fronts {
namespace {

struct front_tasks {
  std::vector<std::function<void(service_actor*)>> all;
};

}  // namespace
}  // namespace bulwark::fronts

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::fronts::front_tasks)

namespace bulwark::fronts {

namespace {

using namespace std::chrono_literals;
using boost::system::error_code;

constexpr duration server_tick = 100ms;
constexpr duration sweep_every = 1s;
/// For a client that is at work to get an answer that tells it to go elsewhere.
constexpr duration drain_grace = 1s;
constexpr duration parting_limit = 1s;
constexpr duration handshake_limit = 10s;

instant steady_now() { return std::chrono::steady_clock::now(); }

/// A new socket gets the lowest that is free, so its number tells how many are in use.
int descriptors_for_clients() {
  constexpr rlim_t reserved = 256;
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return INT_MAX;
  return static_cast<int>(std::min<rlim_t>(files.rlim_cur - std::min(reserved, files.rlim_cur / 2), INT_MAX));
}

std::string read_token(const std::string& file) {
  if (file.empty()) return {};
  std::ifstream in{file};
  if (!in) throw std::runtime_error{"the token file " + file + " cannot be read"};
  std::string token(1100, '\0');
  token.resize(static_cast<std::size_t>(in.read(token.data(), std::ssize(token)).gcount()));
  if (token.starts_with("\xEF\xBB\xBF")) token.erase(0, 3);
  token.erase(token.find_last_not_of(" \t\r\n") + 1);
  if (token.size() < 16 || token.size() > 1024 ||
      !std::ranges::all_of(token, [](char one) { return one > ' ' && one <= '~'; }))
    throw std::runtime_error{"the token file " + file +
                             " holds no token; expected 16 to 1024 letters, digits and signs"};
  return token;
}

class front_actor final : public service_actor {
 public:
  front_actor(caf::actor_config& config, std::shared_ptr<server> sockets)
      : service_actor{config}, sockets_{std::move(sockets)} {}

  const char* name() const override { return "bulwark.front"; }

  caf::behavior make_behavior() override {
    sockets_->start(caf::actor{this});
    return {[this](const front_tasks& tasks) {
      for (const auto& one : tasks.all) one(this);
    }};
  }

  void on_exit() override {
    if (sockets_) std::exchange(sockets_, nullptr)->stop();
  }

 private:
  std::shared_ptr<server> sockets_;
};

/// Throws std::invalid_argument.
tcp::endpoint endpoint_of(const std::string& name, const front_options& options, std::uint32_t node) {
  const std::uint64_t port = options.port != 0 ? options.port : std::uint64_t{options.base_port} + node;
  if (port > 65535)
    throw std::invalid_argument{"--" + name + "-base-port plus the number of this node is no port"};
  error_code problem;
  const auto address = boost::asio::ip::make_address(options.host, problem);
  if (problem)
    throw std::invalid_argument{"--" + name + "-host is \"" + options.host + "\"; expected an IP address"};
  if (options.tls_cert.empty() != options.tls_key.empty() ||
      (options.tls_cert.empty() && !options.tls_ca.empty()))
    throw std::invalid_argument{"TLS takes both --" + name + "-tls-cert and --" + name + "-tls-key"};
  if (!address.is_loopback() && options.token_file.empty() && options.tls_ca.empty())
    throw std::invalid_argument{"--" + name + "-host is " + options.host +
                                ", which other machines can reach; expected 127.0.0.1, --" + name +
                                "-token-file or --" + name + "-tls-ca"};
  return {address, static_cast<std::uint16_t>(port)};
}

}  // namespace

// -- connection ---------------------------------------------------------------------------------------------

void connection::open() {
  if (!home_->credentials_) return start();
  closes_at = steady_now() + handshake_limit;
  stream_.begin_tls(*home_->credentials_, [self = shared_from_this()](error_code problem) {
    problem ? self->close() : self->start();
  });
}

void connection::close() {
  error_code ignored;
  stream_.socket.close(ignored);
  holds(0);
  home_->connections_.erase(shared_from_this());
}

void connection::part() {
  if (std::exchange(is_parting_, true)) return;
  error_code ignored;
  stream_.socket.cancel(ignored);
  closes_at = steady_now() + parting_limit;
  if (!stream_.has_tls()) return end_output();
  stream_.end_tls([self = shared_from_this()](error_code) { self->end_output(); });
}

void connection::end_output() {
  error_code ignored;
  stream_.socket.shutdown(tcp::socket::shutdown_send, ignored);
  drop_input();
}

void connection::drop_input() {
  stream_.socket.async_read_some(boost::asio::buffer(home_->dropped_),
                                 [self = shared_from_this()](error_code problem, std::size_t) {
                                   problem ? self->close() : self->drop_input();
                                 });
}

bool connection::holds(std::size_t bytes) {
  const bool grows = bytes > held_;
  home_->held_bytes_ += bytes - std::exchange(held_, bytes);
  return !grows || home_->held_bytes_ <= home_->options.buffered_bytes_max;
}

void connection::expect_request() { closes_at = steady_now() + home_->options.idle_limit; }

// -- server -------------------------------------------------------------------------------------------------

server::server(front_options given, const tcp::endpoint& at, services names, connection_maker make)
    : options{std::move(given)},
      port{at.port()},
      token_{read_token(options.token_file)},
      descriptors_max_{descriptors_for_clients()},
      names_{std::move(names)},
      make_{std::move(make)} {
  if (!options.tls_cert.empty()) credentials_.emplace(options);
  try {
    acceptor_ = tcp::acceptor{io_, at};
    acceptor_.non_blocking(true);
  } catch (const boost::system::system_error& problem) {
    throw std::runtime_error{"cannot listen at " + at.address().to_string() + ':' +
                             std::to_string(at.port()) + ": " + problem.code().message()};
  }
}

void server::start(const caf::actor& actor) {
  actor_ = actor.address();
  drain_hold_ = names_.hold_drain();
  tick();
  thread_ = std::thread{[this] { run(); }};
}

/// An exception destroys the handler that threw it. A connection that no handler holds any more would only
/// hang.
void server::run() {
  while (!contain("a connection of a frontend", [this] { io_.run(); }).empty()) {
    std::vector<std::shared_ptr<connection>> abandoned;
    for (const auto& client : connections_)
      if (client.use_count() == 1) abandoned.push_back(client);
    for (const auto& client : abandoned) client->close();
  }
}

void server::stop() {
  if (!thread_.joinable()) return;
  boost::asio::post(io_, [this] {
    stops_ = true;
    error_code ignored;
    acceptor_.close(ignored);
    timer_.cancel();
    for (const auto& one : std::exchange(connections_, {})) one->close();
  });
  thread_.join();
  const std::lock_guard guard{mutex_};
  for_thread_.clear();
  drain_hold_.reset();
}

bool server::is_token(std::string_view shown) const {
  auto differs = static_cast<unsigned>(shown.size() != token_.size());
  for (std::size_t at = 0; at < shown.size() && has_token(); ++at)
    differs |= static_cast<unsigned char>(shown[at] ^ token_[at % token_.size()]);
  return differs == 0;
}

void server::run_in_actor(std::function<void(service_actor*)> task) {
  for_actor_.push_back(std::move(task));
  if (for_actor_.size() > 1) return;
  boost::asio::post(io_, [this] {
    front_tasks gathered{std::exchange(for_actor_, {})};
    if (const auto actor = caf::actor_cast<caf::actor>(actor_)) caf::anon_send(actor, std::move(gathered));
  });
}

void server::run_in_thread(std::function<void()> task) {
  std::unique_lock guard{mutex_};
  for_thread_.push_back(std::move(task));
  if (for_thread_.size() > 1) return;
  guard.unlock();
  boost::asio::post(io_, [this] {
    std::unique_lock taking{mutex_};
    const auto gathered = std::exchange(for_thread_, {});
    taking.unlock();
    for (const auto& one : gathered) one();
  });
}

/// While it is full, clients wait in the kernel's queue; tick() goes on.
void server::accept() {
  is_accepting_ = acceptor_.is_open() && connections_.size() < options.connections_max;
  if (!is_accepting_) return;
  acceptor_.async_accept([this](error_code problem, tcp::socket socket) {
    is_accepting_ = false;
    if (stops_ || problem == boost::asio::error::operation_aborted) return;
    if (problem) return complain("front", "a front cannot take a connection: " + problem.message());
    take(std::move(socket));
    accept();
  });
}

void server::take(tcp::socket socket) {
  if (socket.native_handle() >= descriptors_max_)
    return complain("front", "a front closes new connections, as the process is short of descriptors");
  error_code ignored;
  socket.set_option(tcp::no_delay{true}, ignored);
  (*connections_.insert(make_(shared_from_this(), std::move(socket))).first)->open();
}

/// Those that the kernel has taken already would be reset.
void server::begin_drain() {
  drains_since_ = steady_now();
  for (error_code problem; !problem;)
    if (auto waited = acceptor_.accept(problem); !problem) take(std::move(waited));
  error_code ignored;
  acceptor_.close(ignored);
}

void server::tick() {
  timer_.expires_after(server_tick);
  timer_.async_wait([this](error_code) {
    if (!stops_) tick();
  });
  const auto now = steady_now();
  if (!drains() && names_.is_draining()) begin_drain();
  if (!is_accepting_) accept();
  if (drains() || now >= swept_at_ + sweep_every) {
    swept_at_ = now;
    if (credentials_) credentials_->renew();
    for (const auto& one : std::vector(connections_.begin(), connections_.end()))
      if (now >= one->closes_at)
        one->close();
      else if (drains())
        one->guarded([&] { one->on_drain(now >= drains_since_ + drain_grace); });
  }
  if (drains() && connections_.empty()) drain_hold_.reset();
}

application_part front_part(const std::string& name, const std::shared_ptr<front_options>& options,
                            std::function<connection_maker(const services&)> connections) {
  const auto children = [name, options, connections = std::move(connections)](const services& names) {
    if (options->port == 0 && options->base_port == 0) {
      if (options->host != front_options{}.host ||
          !(options->token_file + options->tls_cert + options->tls_key + options->tls_ca +
            options->allowed_hosts)
               .empty())
        spdlog::warn("the options of the {0} frontend have no effect without --{0}-port or --{0}-base-port",
                     name);
      return std::vector<child>{};
    }
    child front;
    front.spec.id = name + "-front";
    front.start = [name, options, names, at = endpoint_of(name, *options, names.node()),
                   make = connections(names)](caf::actor_system& system, const caf::actor&) {
      auto sockets = std::make_shared<server>(*options, at, names, make);
      spdlog::info("the {} front listens at {}:{}", name, options->host, at.port());
      return caf::actor{system.spawn<front_actor>(std::move(sockets))};
    };
    return std::vector{std::move(front)};
  };
  return {
      .children = children,
      .is_front = true,
      .options = {
          bind_option(name + "-port", options->port, "where the " + name + " front listens; 0: see the next"),
          bind_option(name + "-base-port", options->base_port, "node N listens at this plus N; 0: it is off"),
          bind_option(name + "-host", options->host,
                      "its IP address; any but loopback takes a token or an authority"),
          bind_option(name + "-token-file", options->token_file,
                      "file with the token that clients must show"),
          bind_option(name + "-tls-cert", options->tls_cert, "its certificate, in PEM: clients speak TLS"),
          bind_option(name + "-tls-key", options->tls_key, "the key of that"),
          bind_option(name + "-tls-ca", options->tls_ca,
                      "the authority of the certificates that clients must show")}};
}

}  // namespace bulwark::fronts
