// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "bulwark/actors/behaviour_function.hpp"
#include "bulwark/consensus/application_part.hpp"
#include "bulwark/consensus/keyed_actor.hpp"
#include "bulwark/consensus/node_context.hpp"
#include "bulwark/consensus/quota.hpp"

namespace bulwark {

/// Says when another node may run the keys of a node that seems to have failed.
enum class key_takeover : std::uint8_t {
  after_lease,  ///< The keys wait for 3.5 s, so that a key never runs on two nodes.
  /// They move as soon as the failure is noticed. A handler may then run on both nodes for a moment, although
  /// only one of them saves and replies. Each read waits for a round of the log.
  at_once,
};

/// Returns `name` with a short suffix that puts it into the same partition as `neighbor`, in any
/// service. A transaction commits faster if its keys and its name are in one partition. The result never
/// changes.
[[nodiscard]] std::string key_beside(std::string_view neighbor, std::string_view name);

namespace consensus {

/// Names a field of a state. Dots separate the names of nested fields.
struct field_reference {
  std::string name{};
  std::string stored_name{};  ///< This differs from `name` if the field was renamed.
  std::uint64_t state = 0;    ///< This is the fingerprint of the state's schema, or 0 if that is unknown.
};

/// The functions in key_query.hpp create this.
struct index_declaration {
  std::vector<field_reference> fields{};
  bool is_unique = false;
};

}  // namespace consensus

/// Configures the timeouts, limits and names of a keyed service.
struct keyed_options {
  /// An actor is stopped after it has received no message for this long.
  duration idle = std::chrono::minutes{2};
  /// The timeout for handling one message. An actor that exceeds it is killed.
  duration turn_limit = std::chrono::seconds{10};
  /// A message is rejected if it has been queued for this long without being handled.
  duration patience = std::chrono::seconds{10};
  /// The maximum number of active actors per node. Above it, the longest idle are stopped.
  std::size_t awake_max = 200'000;
  /// The maximum number of unanswered messages per node. Further ones fail with `overloaded`.
  std::size_t waiting_max = 65'536;
  /// The maximum number of queued messages per key. Further ones fail with `overloaded`.
  std::size_t waiting_for_key_max = 1024;
  /// If a handler is still running when the node's lease expires, the process is killed before another node
  /// takes over the key. Disable this to use breakpoints in handlers. A key may then be active twice.
  bool kills_process = true;
  /// The limit on the total size of all keys. Once it is reached, no key may grow.
  std::uint64_t bytes_max = no_quota;
  duration request_retention = std::chrono::hours{24};  ///< How long idempotency keys are remembered.
  /// The limit on the total size of idempotency keys and their replies. At the limit, new ones are rejected.
  std::uint64_t request_bytes_max = no_quota;
  /// The name that the keys are stored under. It defaults to the first former name, or else to the name.
  std::string stable_name{};
  /// The earlier names of the service, the oldest first. services::keyed() accepts them, too.
  std::vector<std::string> former_names{};
  /// Allows a new default state although some keys may change with it. See docs/versions.md.
  bool accepts_new_default = false;
  /// How long a key remembers the last message from an outbox. Time during which the service is down does not
  /// count.
  duration receipt_retention = std::chrono::hours{1};
  /// With `at_once`, `kills_process` does not apply.
  key_takeover takeover = key_takeover::after_lease;
  /// Up to 16 results of index_by() and unique_index(), which are in key_query.hpp.
  std::vector<consensus::index_declaration> indexes{};
  /// If this is above zero, the service has a change feed that reaches this far back; see key_changes.hpp.
  duration change_retention{};

  /// Returns an empty string if the options are valid, and otherwise describes the problem.
  [[nodiscard]] std::string validate() const;
};

namespace consensus {

/// The type-erased definition of a keyed service.
struct keyed_kind {
  std::string name;
  keyed_options options;
  std::function<caf::actor(caf::actor_system&, key_start)> spawn;
  packed (*default_state)() = [] { return packed{}; };
  std::size_t key_bytes_max = keys::kept_bytes_max;
  const char* size_option = "keyed_options::bytes_max";  ///< Errors and warnings name this option.
  bool needs_version_3 = false;   ///< Requests fail until all nodes have the service and support outboxes.
  bool waits_for_outbox = false;  ///< A key handles no reminder until its outbox is empty.
  /// Returns whether a message belongs to work that was admitted earlier, and so passes an overloaded host.
  bool (*continues_work)(const caf::message&) = nullptr;
  /// A new request causes about this many saves in a row, so it may wait only for a share of the queue time.
  std::uint32_t saves_per_request = 1;
  /// Returns whether the sender of a message can cope with the reply of a host that has just been replaced.
  bool (*allows_stale_reply)(const caf::message&) = nullptr;
  duration name_retention{};  ///< The service of the transactions keeps their names for this long.
  // These two are set when the host's child is made.
  std::vector<keys::index_definition> indexes{};
  caf::actor all_tables{};  ///< It answers queries for all partitions.
};

/// Finds the host of the same service on another node.
using host_finder = std::function<caf::expected<caf::actor>(std::uint32_t node)>;

/// Returns the child that runs a node's key host, to which a keyed_ref sends its messages. Throws
/// std::invalid_argument if the options are invalid.
[[nodiscard]] child key_host_child(node_context context, keyed_kind kind, host_finder host_on);

/// Returns a part that consists of the service's replicated state and, on each node, the supervisor
/// "keyed-NAME" with the key host.
[[nodiscard]] application_part keyed_part(const std::string& name,
                                          std::function<keyed_kind(const services&)> kind,
                                          const keyed_options& options = {});

}  // namespace consensus

namespace detail {

/// Keeps an argument, and the temporary that binding it to a reference parameter may create.
template <class Parameter, class Argument>
class lasting_argument {
 public:
  explicit lasting_argument(Argument argument) : argument_{std::move(argument)} {}
  lasting_argument(const lasting_argument&) = delete;

  [[nodiscard]] const auto& get() const { return passed_; }

 private:
  using value = std::remove_cvref_t<Parameter>;
  using source = std::remove_reference_t<std::unwrap_reference_t<Argument>>;
  static constexpr bool needs_temporary =
      std::is_lvalue_reference_v<Parameter> && !std::is_convertible_v<source*, const value*>;

  const Argument argument_;
  std::conditional_t<needs_temporary, value, const Argument&> passed_ = argument_;
};

using keyed_spawner = caf::actor (*)(caf::actor_system&, key_start&, const keyed_behaviour&);

template <class State>
caf::actor spawn_keyed(caf::actor_system& system, key_start& start, const keyed_behaviour& behaviour) {
  return system.spawn<keyed_actor<State>>(std::move(start), behaviour);
}

[[nodiscard]] consensus::keyed_kind make_keyed_kind(std::string name, const keyed_options& options,
                                                    const keyed_behaviour& behaviour, keyed_spawner spawn,
                                                    packed (*default_state)());

using kind_factory =
    shared_function<consensus::keyed_kind(const services&, const std::string& name, const keyed_options&)>;
[[nodiscard]] application_part make_keyed_part(const std::string& name, const keyed_options& options,
                                               const kind_factory& make_kind);

/// Without arguments, each parameter may be of a type that is made from the services, such as job_queue.
template <class Parameter>
concept made_from_services = requires(const services& names) {
  std::decay_t<Parameter>{names};
};
template <std::size_t Arguments, class... Parameters>
inline constexpr bool takes_only_services = Arguments == 0 && (made_from_services<Parameters> && ...);

/// Keeps the options from being taken for an argument of the behaviour.
template <class Argument>
concept behaviour_argument = !std::is_convertible_v<Argument, keyed_options>;

}  // namespace detail

/// Creates a keyed_kind from a behaviour. `arguments` are copied once, and all actors share that copy.
/// An object in std::ref() or std::cref() is not copied, and must outlive them.
template <class State, class... Parameters, class... Arguments>
// NOLINTNEXTLINE(performance-unnecessary-value-param): the name is moved
[[nodiscard]] consensus::keyed_kind keyed_kind_of(std::string name, const keyed_options& options,
                                                  caf::behavior (*behaviour)(keyed_actor<State>*,
                                                                             Parameters...),
                                                  Arguments... arguments) {
  auto start = [behaviour, ... kept = std::make_shared<detail::lasting_argument<Parameters, Arguments>>(
                               std::move(arguments))](keyed_actor_base* self) {
    return behaviour(static_cast<keyed_actor<State>*>(self), kept->get()...);
  };
  return detail::make_keyed_kind(std::move(name), options, detail::keyed_behaviour::of(std::move(start)),
                                 detail::spawn_keyed<State>, [] { return pack(State{}); });
}

/// Defines a service with one actor per key. Each actor runs on one node at a time, and
/// `names.keyed(name)[key]` refers to it from any node.
///
///     caf::behavior shopping(keyed_actor<cart>* self, int items_max);
///     .parts = {keyed_service("cart", shopping, {.idle = 10min}, 50)}
///
/// The behaviour receives the `arguments`, and may take `const services&` as its last parameter. All actors
/// of a node share one copy of the arguments; `std::ref(variable)` gives the value of an option. To rename
/// the service, set keyed_options::former_names.
template <class State, class... Parameters, class... Arguments>
[[nodiscard]] application_part keyed_service(const std::string& name,
                                             caf::behavior (*behaviour)(keyed_actor<State>*, Parameters...),
                                             const keyed_options& options = {}, Arguments... arguments) {
  static_assert(detail::takes_only_services<sizeof...(Arguments), Parameters...> ||
                    detail::arguments_fit<sizeof...(Arguments), Parameters...>,
                "expected one argument for each parameter of the behaviour, except for `self` and for a last "
                "`const services&`");
  auto make_kind = [=](const services& names, const std::string& service, const keyed_options& settings) {
    if constexpr (detail::takes_only_services<sizeof...(Arguments), Parameters...>)
      return keyed_kind_of(service, settings, behaviour, std::decay_t<Parameters>{names}...);
    else if constexpr (sizeof...(Parameters) == sizeof...(Arguments))
      return keyed_kind_of(service, settings, behaviour, arguments...);
    else
      return keyed_kind_of(service, settings, behaviour, arguments..., names);
  };
  return detail::make_keyed_part(name, options, detail::kind_factory::of(std::move(make_kind)));
}

/// Does the same for a lambda with captures. The actors of all keys call it concurrently.
template <detail::behaviour_function Function, class... Arguments>
[[nodiscard]] application_part keyed_service(const std::string& name, Function behaviour,
                                             const keyed_options& options = {}, Arguments... arguments) {
  return keyed_service(name, detail::pointer_to_call<Function>, options, std::move(behaviour),
                       std::move(arguments)...);
}

/// Does the same with the default options.
template <class Behaviour, detail::behaviour_argument First, class... Others>
[[nodiscard]] application_part keyed_service(const std::string& name, Behaviour behaviour, First first,
                                             Others... others) {
  return keyed_service(name, std::move(behaviour), keyed_options{}, std::move(first), std::move(others)...);
}

}  // namespace bulwark
