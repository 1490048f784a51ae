// SPDX-License-Identifier: BSD-3-Clause
#include "connection_pool.hpp"

#include <poll.h>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <thread>

#include "bulwark/actors/complaints.hpp"

namespace bulwark::fronts {

namespace {

/// Many servers close a connection after five idle seconds. A request that races with that has an unknown
/// outcome.
constexpr duration pooled_idle_timeout = std::chrono::seconds{4};

}  // namespace

boost::asio::io_context& client_event_loop() {
  static auto* const loop = [] {
    auto* const created = new boost::asio::io_context{1};
    std::thread{[created, work = boost::asio::make_work_guard(*created)] {
      while (!contain("the HTTP client", [&] { created->run(); }).empty()) {
      }
    }}.detach();
    return created;
  }();
  return *loop;
}

connection_pool::connection_pool(http_client_options settings) : options{std::move(settings)} {
  if (!options.ca_file.empty() || !options.tls_cert.empty()) tls_context();
  if (!options.proxy.empty() && proxy.emplace(options.proxy).uses_tls)
    throw std::invalid_argument{"the URL of the proxy must begin with http://"};
  if (const auto problem = http_headers{{"Proxy-Authorization", options.proxy_authorization}}.validate();
      !problem.empty())
    throw std::invalid_argument{problem};
}

SSL_CTX& connection_pool::tls_context() {
  if (!tls_) {
    tls_ = load_tls_context({options.tls_cert, options.tls_key, options.ca_file},
                            {.version_min = TLS1_2_VERSION});
    if (options.ca_file.empty()) ::SSL_CTX_set_default_verify_paths(tls_.get());
  }
  return *tls_;
}

std::shared_ptr<net::client_stream> connection_pool::take(const std::string& origin) {
  for (auto next = idle_.begin(); next != idle_.end();) {
    const auto candidate = next++;
    if (candidate->origin != origin) continue;
    auto stream = std::move(candidate->stream);
    idle_.erase(candidate);
    ::pollfd input{stream->socket.native_handle(), POLLIN, 0};
    if (::poll(&input, 1, 0) == 0) return stream;
  }
  return nullptr;
}

void connection_pool::give_back(const std::string& origin, std::shared_ptr<net::client_stream> stream) {
  idle_.push_front({origin, std::move(stream), std::chrono::steady_clock::now() + pooled_idle_timeout});
  close_expired();
}

void connection_pool::close_expired() {
  const auto now = std::chrono::steady_clock::now();
  while (!idle_.empty() && (idle_.back().expires_at <= now || idle_.size() > options.connections_max))
    idle_.pop_back();
  if (idle_.empty() || std::exchange(is_sweep_scheduled_, true)) return;
  const auto timer =
      std::make_shared<boost::asio::steady_timer>(client_event_loop(), idle_.back().expires_at);
  timer->async_wait([timer, self = shared_from_this()](boost::system::error_code) {
    self->is_sweep_scheduled_ = false;
    self->close_expired();
  });
}

}  // namespace bulwark::fronts
