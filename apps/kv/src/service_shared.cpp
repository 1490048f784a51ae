// SPDX-License-Identifier: BSD-3-Clause
#include "service_shared.hpp"

#include "bulwark/actors/load_shedding.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <caf/all.hpp>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/actors/router.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "digests.hpp"
#include "round_mail.hpp"
#include "tls_clients.hpp"

namespace bulwark::kv {

namespace {

/// Delivers what happens on one connection to its session.
class session_sink final : public client_sink {
 public:
  session_sink(std::shared_ptr<service::shared> service, std::shared_ptr<round_mail> mail,
               client_record client, routed to)
      : service_{std::move(service)},
        mail_{std::move(mail)},
        client_{std::move(client)},
        to_{std::move(to)} {}

  void opened(std::shared_ptr<channel> connection) override {
    caf::anon_send(to_.worker, client_opened{client_, std::make_shared<client_hold>(std::move(connection))});
  }
  void received(std::string data) override {
    client_received input{client_.id, std::move(data)};
    // Only this thread knows the order in which the clients of different sessions have sent their input.
    if (looks_like_subscription(input.data))
      service_->publishers.use([&](subscription_gate& gate) { input.opened = gate.open(); });
    mail_->send(to_.worker, std::move(input));
  }
  void input_ended() override { tell(client_change::input_ended); }
  void drained() override { tell(client_change::drained); }
  void parted() override {
    if (service_->draining) service_->forget(client_.id);  // the node need not wait for it
  }
  void closed() override {
    tell(client_change::closed);
    service_->forget(client_.id);
  }

 private:
  void tell(client_change what) { mail_->send(to_.worker, client_changed{client_.id, what}); }

  std::shared_ptr<service::shared> service_;
  std::shared_ptr<round_mail> mail_;
  client_record client_;
  routed to_;  // this connection is load of its worker
};

/// What the log, other nodes and control connections need is kept from clients.
constexpr rlim_t reserved_files = 512;

/// How many clients the process has files for, at most `wanted`. Raises the limit of open files.
std::size_t room_for_clients(std::size_t wanted) {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return wanted;
  const rlimit raised{files.rlim_max, files.rlim_max};
  if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) files = raised;
  const auto reserved = std::min(reserved_files, files.rlim_cur / 4 * 3);
  return std::min<rlim_t>(wanted, files.rlim_cur - reserved);
}

/// Of "[::1]:40000", without the brackets, and without what makes an IPv4 address one of IPv6.
std::string host_in(std::string address) {
  address.erase(address.rfind(':'));
  std::erase_if(address, [](char one) { return one == '[' || one == ']'; });
  return unmapped(address);
}

double seconds_in(timeval time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

/// Returns an empty string if the client is best sent to the address that it has reached.
std::string host_to_announce(const client_listener& listener, const std::string& announced, bool is_local) {
  if (!is_wildcard(listener.options.host)) return listener.options.host;
  if (is_wildcard(announced) || (is_loopback(announced) && !is_local)) return {};
  if (is_local && !listener.tls) return {};  // At another address, a local client would need a password.
  return announced;
}

}  // namespace

client_listener::client_listener(listener_options given) : options{std::move(given)} {
  if (!options.certificate.empty()) tls = std::make_shared<tls_clients>(options.certificate, options.key);
}

service::shared::shared(front_options with)
    : options{std::move(with)},
      started{std::chrono::steady_clock::now()},
      connections_max{room_for_clients(options.connections_max)},
      budget{std::make_shared<byte_budget>(options.buffers_bytes_max)},
      sessions{make_router(options.replica->home_system(), "sessions", options.routing)},
      port{options.port},
      listener{std::make_shared<const client_listener>(
          listener_options{options.host, options.certificate, options.key})} {}

admission service::shared::admit(const std::shared_ptr<shared>& self, const client_listener& through,
                                 const std::shared_ptr<round_mail>& mail, const std::string& peer,
                                 const std::string& local) {
  ++self->accepted_;
  client_record client{.address = peer, .local_address = local};
  client.needs_password = self->options.guards_far_clients && !is_loopback(host_in(peer));
  client.announced_host = host_to_announce(through, self->options.announced_host, is_loopback(host_in(peer)));
  auto to = pick(self->sessions);
  if (!to) {  // no word: a closed connection has clients connect again, an error goes to whoever asks first
    ++self->refused_;
    return {};
  }
  {
    const std::lock_guard lock{self->mutex_};
    if (self->clients_.size() >= self->connections_max) {
      ++self->refused_;
      return {nullptr, "-ERR max number of clients reached\r\n"};
    }
    client.id = ++self->last_client_;
    self->clients_.emplace(client.id, client);
  }
  std::unique_ptr<client_sink> sink =
      std::make_unique<session_sink>(self, mail, std::move(client), std::move(*to));
  return {through.tls ? through.tls->in_front_of(std::move(sink)) : std::move(sink), {}};
}

void service::shared::add_session(const caf::actor& session) {
  add_worker(sessions, session);
  const std::lock_guard lock{mutex_};
  std::erase_if(workers_, [](const auto& one) { return !one.lock(); });
  workers_.push_back(caf::actor_cast<caf::weak_actor_ptr>(session));
}

void service::shared::opened(const std::shared_ptr<tcp_server>& server) {
  const std::lock_guard lock{mutex_};
  server_ = server;
}

void service::shared::drain() {
  if (draining.exchange(true)) return;
  std::shared_ptr<tcp_server> server;
  {
    const std::lock_guard lock{mutex_};
    server = server_.lock();
  }
  if (server) server->close_port(options.hand_port_over);
  for (const auto& session : living_sessions()) caf::anon_send(session, session_drain{});
}

void service::shared::forget(std::uint64_t client) {
  std::unique_lock lock{mutex_};
  if (const auto gone = clients_.extract(client)) count_subscriptions(gone.mapped(), false);
  const bool was_subscriber = subscribers_.erase(client) > 0;
  monitors_.remove(client);
  named_clients.remove(client);
  lock.unlock();
  if (was_subscriber) all_subscribers.flush();
}

std::size_t service::shared::connections() const {
  const std::lock_guard lock{mutex_};
  return clients_.size();
}

bool service::shared::is_short_of_memory() const { return is_memory_short(); }

server_facts service::shared::facts() const {
  return {.node = options.node,
          .cluster = options.cluster,
          .version = options.version,
          .port = port,
          .process = static_cast<std::uint64_t>(::getpid()),
          .connections_max = connections_max,
          .memory_bytes_max = options.conversation.batches.memory_bytes_max,
          .bulk_bytes_max = options.conversation.requests.bulk_bytes_max,
          .has_tls = listener.load()->tls != nullptr};
}

server_counts service::shared::counts() const {
  const auto uptime = std::chrono::steady_clock::now() - started;
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  std::unique_lock lock{totals_mutex_};
  const auto all = totals_, before = totals_at_reset_;
  lock.unlock();
  return {.uptime_seconds =
              static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(uptime).count()),
          .connections = connections(),
          .connections_accepted = accepted_,
          .connections_refused = refused_,
          .commands = commands_ - commands_at_reset_,
          .keys = all.keys,
          .keys_bytes = all.bytes,
          .revision = all.revision,
          .ending = all.ending,
          .scripts = all.scripts,
          .expired = all.expired - std::min(all.expired, before.expired),
          .evicted = all.evicted - std::min(all.evicted, before.evicted),
          .hits = hits,
          .misses = misses,
          .commands_a_second = traffic.latest().commands_a_second(),
          .unix_seconds = static_cast<std::uint64_t>(unix_ms() / 1000),
          .user_seconds = seconds_in(used.ru_utime),
          .system_seconds = seconds_in(used.ru_stime),
          .knows_the_time = !all.asks_the_time,
          .databases = all.databases};
}

void service::shared::reset_counts() {
  accepted_ = refused_ = hits = misses = 0;
  commands_at_reset_ = commands_.load();
  const std::lock_guard lock{totals_mutex_};
  totals_at_reset_ = totals_;
  errors_.clear();
}

/// Scripts make up codes of their own: what is too odd, or too much, counts as ERR.
void service::shared::count_error(std::string_view code) {
  constexpr std::size_t codes_max = 128, code_bytes_max = 32;
  const bool is_plain =
      !code.empty() && code.size() <= code_bytes_max &&
      code.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == std::string_view::npos;
  const std::lock_guard lock{totals_mutex_};
  ++errors_[is_plain && (errors_.size() < codes_max || errors_.contains(code)) ? std::string{code} : "ERR"];
}

std::map<std::string, std::uint64_t, std::less<>> service::shared::errors() const {
  const std::lock_guard lock{totals_mutex_};
  return errors_;
}

std::vector<caf::actor> service::shared::living_sessions() const {
  std::vector<caf::actor> all;
  const std::lock_guard lock{mutex_};
  for (const auto& one : workers_)
    if (auto session = caf::actor_cast<caf::actor>(one.lock())) all.push_back(std::move(session));
  return all;
}

void service::shared::tell_its_session(std::uint64_t client, client_change what) const {
  for (const auto& session : living_sessions()) caf::anon_send(session, client_changed{client, what});
}

void service::shared::with_blocked_clients(const std::function<void(blocked_clients&)>& use) {
  std::unique_lock lock{blocked_mutex_};
  use(blocked_);
  const auto signalled = blocked_.take_signalled();
  lock.unlock();
  for (const auto client : signalled) tell_its_session(client, client_change::is_woken);
}

void service::shared::close_client(std::uint64_t client) {
  forget(client);
  tell_its_session(client, client_change::closed);
}

void service::shared::show_to_monitors(std::string_view line) {
  const auto told = monitors_.show(line);
  for (const auto client : told.to_wake) tell_its_session(client, client_change::is_shown);
  for (const auto client : told.overflowed) close_client(client);
}

void service::shared::take_settings(const std::shared_ptr<const store_settings>& told) {
  if (told->is_typed && !known_settings.load()->is_typed && options.on_typed) options.on_typed();
  std::vector<std::uint64_t> denied;
  std::unique_lock lock{mutex_};
  for (const auto id : subscribers_)
    if (!clients_.at(id).may_listen(*told)) denied.push_back(id);
  lock.unlock();
  for (const auto id : denied) close_client(id);
  known_settings = told;
  settings_revision_ = told->revision;
}

void service::shared::deliver(const published_messages& all) {
  for (const auto& session : living_sessions()) caf::anon_send(session, session_messages{all});
}

void service::shared::set_totals(const machine_totals& told) {
  const std::lock_guard lock{totals_mutex_};
  totals_ = told;
  applied_batches_ = told.batches;
}

machine_totals service::shared::totals() const {
  const std::lock_guard lock{totals_mutex_};
  return totals_;
}

void service::shared::sample_commands(instant now) {
  const std::uint64_t count = commands_;
  traffic.add(count - sampled_.exchange(count), {});
  traffic.tick(now);
}

std::vector<client_record> service::shared::clients() const {
  std::vector<client_record> result;
  const std::lock_guard lock{mutex_};
  result.reserve(clients_.size());
  for (const auto& [id, client] : clients_) result.push_back(client);
  return result;
}

std::optional<resp_address> service::shared::address_of(std::uint32_t node) const {
  if (node == 0 || !options.address_of) return std::nullopt;
  return options.address_of(node);
}

void service::shared::update(const client_record& client) {
  std::unique_lock lock{mutex_};
  const auto found = clients_.find(client.id);
  if (found == clients_.end()) return;
  count_subscriptions(client, true);
  count_subscriptions(std::exchange(found->second, client), false);
  subscribers_.erase(client.id);
  if (client.subscriptions() > 0 || client.monitors) subscribers_.insert(client.id);
  client.monitors ? monitors_.add(client.id) : monitors_.remove(client.id);
  named_clients.update(client);
  lock.unlock();
  if (!client.name.empty()) named_clients.flush();
}

std::vector<std::uint32_t> service::shared::peers_up() const {
  return options.peers_up ? options.peers_up() : std::vector<std::uint32_t>{};
}

void service::shared::note_command(std::uint64_t client, std::string_view name) {
  const std::lock_guard lock{mutex_};
  if (const auto found = clients_.find(client); found != clients_.end()) found->second.command = name;
}

std::string service::shared::hash_of_password(std::string_view password) const { return sha256_of(password); }
std::string service::shared::secret_digits(std::size_t count) const { return random_digits(count); }

std::optional<duration> service::shared::login_turn(const client_record& client) {
  const std::lock_guard lock{mutex_};
  return door_.turn_of(client, std::chrono::steady_clock::now());
}

/// Without the name: people type their password there by mistake.
void service::shared::note_denial(denied_attempt what) {
  if (what.what.of == denial::cause::password) {
    const auto host = host_in(what.client.address);
    complain("login " + host, "clients: a login from " + host + " has failed");
  }
  const std::lock_guard lock{mutex_};
  door_.note(std::move(what), std::chrono::steady_clock::now());
}

std::vector<denied_attempt> service::shared::denials() const {
  const std::lock_guard lock{mutex_};
  return door_.denials(std::chrono::steady_clock::now());
}

void service::shared::forget_denials() {
  const std::lock_guard lock{mutex_};
  door_.forget_denials();
}

void service::shared::note_needless_password() {
  if (!has_told_of_password_.exchange(true))
    complain("needless password",
             "clients: a client sent a password for a user that accepts any password; require one with "
             "CONFIG SET requirepass");
}

void service::shared::count_commands(std::uint64_t commands) {
  commands_.fetch_add(commands, std::memory_order_relaxed);
}

bool service::shared::take_bytes(std::size_t bytes) {
  if (budget->take(bytes)) return true;
  budget->give_back(bytes);
  return false;
}

}  // namespace bulwark::kv
