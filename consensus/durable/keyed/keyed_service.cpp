// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/keyed_service.hpp"

#include <algorithm>
#include <set>
#include <stdexcept>
#include <utility>

#include "arbiter_messages.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/proxy_actor.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "declared_data.hpp"
#include "host_messages.hpp"
#include "hosted_table.hpp"
#include "index_declarer.hpp"
#include "key_host.hpp"
#include "lease/lease_holder.hpp"
#include "lease_watchdog.hpp"
#include "topics/topic_broker.hpp"

namespace bulwark {

namespace {

bool declare_key_messages() {
  // These carry the application's messages.
  detail::add_message_schema<consensus::keys::key_call>();
  detail::add_message_schema<consensus::keys::key_answer>();
  detail::add_message_schema<consensus::once::named_call>();
  detail::add_message_schema<consensus::key_control::lock_request>();
  detail::add_message_schema<consensus::dead_letters::suspect_call>();
  detail::add_message_schema<consensus::one_phase::commit_offer>();
  detail::add_message_schema<consensus::one_phase::offer_name>();
  detail::add_message_schema<consensus::one_phase::look_up_name>();
  return detail::declare_block<consensus::key_batches::bulwark_messages>("bulwark's batches") &&
         detail::declare_block<consensus::key_rows::bulwark_messages>("bulwark's rows") &&
         detail::declare_block<consensus::key_data::bulwark_messages>("bulwark's indexes") &&
         detail::declare_block<consensus::disk_move::bulwark_messages>("bulwark's moves to disk") &&
         detail::declare_block<consensus::one_phase::bulwark_messages>("bulwark's commits") &&
         detail::declare_block<consensus::migration::bulwark_messages>("bulwark's migrations") &&
         detail::declare_block<consensus::key_listing::bulwark_messages>("bulwark's key listings") &&
         detail::declare_block<consensus::key_scan::bulwark_messages>("bulwark's key scans") &&
         detail::declare_block<consensus::arbitration::bulwark_messages>("bulwark's transactions") &&
         detail::declare_block<consensus::keys::bulwark_messages>("bulwark's keyed services") &&
         detail::declare_block<consensus::key_control::bulwark_messages>("bulwark's key hosts") &&
         detail::declare_block<consensus::dead_letters::bulwark_messages>("bulwark's dead letters");
}

[[maybe_unused]] const bool knows_key_messages = declare_key_messages();

std::string stable_name_of(const std::string& name, const keyed_options& options) {
  if (!options.stable_name.empty()) return options.stable_name;
  return options.former_names.empty() ? name : options.former_names.front();
}

}  // namespace

std::string key_beside(std::string_view neighbor, std::string_view name) {
  constexpr std::string_view digits = "0123456789abcdefghijklmnopqrstuvwxyz";
  const auto wanted = consensus::keys::shard_of(neighbor);
  // One suffix in 64 fits, so a longer one is all but never needed.
  for (auto number = digits.size();; ++number) {
    auto key = std::string{name} + '~';
    for (auto rest = number; rest > 0; rest /= digits.size()) key += digits[rest % digits.size()];
    if (consensus::keys::shard_of(key) == wanted) return key;
  }
}

std::string keyed_options::validate() const {
  const auto is_in_range = [](duration length) {
    return length > duration::zero() && length <= std::chrono::hours{24 * 365};
  };
  if (!is_in_range(idle) || !is_in_range(turn_limit) || !is_in_range(patience))
    return "idle, turn_limit or patience is out of range; expected above zero, and at most a year";
  if (!is_in_range(request_retention) || !is_in_range(receipt_retention))
    return "request_retention or receipt_retention is out of range; expected above zero, and at most a year";
  if (bytes_max == 0 || request_bytes_max == 0)
    return "bytes_max or request_bytes_max is 0; expected 1 or more";
  if (waiting_max == 0 || waiting_for_key_max == 0)
    return "waiting_max or waiting_for_key_max is 0; expected 1 or more";
  if (change_retention != duration::zero() &&
      (change_retention < std::chrono::seconds{1} || !is_in_range(change_retention)))
    return "change_retention is out of range; expected zero, or a second to a year";
  return {};
}

keyed_actor_base::keyed_actor_base(caf::actor_config& config, key_start start)
    : service_actor{config}, start_{std::move(start)} {}

keyed_actor_base::~keyed_actor_base() = default;

void keyed_actor_base::remind(std::string name, saturating_duration after) {
  if (name.empty()) throw std::invalid_argument{"the name of a reminder must not be empty"};
  const auto after_ms = consensus::whole_ms(std::max<duration>(after, duration{1}));
  alarms_.push_back({std::move(name), consensus::time_of_day_ms(home_system()) + after_ms});
}

void keyed_actor_base::forget_reminder(std::string name) {
  if (!name.empty()) alarms_.push_back({std::move(name), 0});
}

void keyed_actor_base::add_to_outbox(consensus::keys::outgoing entry) {
  if (entry.trace.empty()) entry.trace = request_tracing::current().traceparent();
  outbox_.push_back(std::move(entry));
}

void keyed_actor_base::set_label(std::string label, duration retention) {
  label_and_retention_ = {std::move(label), consensus::whole_ms(retention)};
}

void keyed_actor_base::erase() {
  reset_state();
  alarms_.clear();
  edits_.clear();
  start_.last_positions.clear();
  is_erased_ = true;
}

caf::invoke_message_result keyed_actor_base::consume(caf::mailbox_element& element) {
  using consensus::keys::answer_catcher;
  if (element.mid.is_request() && element.sender == start_.requester)
    turn_ = element.mid.request_id().integer_value();
  answer_catcher caught{start_.host, turn_};
  const auto result = service_actor::consume(element);
  if (!caught.answer) return result;
  // What the handler has sent to its own actor still belongs to the turn, and so does an exit.
  if (depth() > 0 || getf(is_shutting_down_flag)) {
    caf::anon_send(caf::actor_cast<caf::actor>(this), consensus::keys::turn_over{*std::move(caught.answer)});
  } else {
    report_turn(*std::move(caught.answer));
  }
  return result;
}

void keyed_actor_base::report_turn(caf::message answer) {
  turn_ = 0;
  consensus::keys::turn_result result{.state = state_to_save(),
                                      .alarms = std::exchange(alarms_, {}),
                                      .is_erased = std::exchange(is_erased_, false),
                                      .outbox = std::exchange(outbox_, {}),
                                      .label_and_retention = std::exchange(label_and_retention_, {}),
                                      .edits = std::exchange(edits_, {}),
                                      .restarts_actor = std::exchange(is_replaced_, false)};
  if (const auto host = caf::actor_cast<caf::actor>(start_.host))
    caf::anon_send(host, consensus::keys::turn_report{key(), std::move(answer), std::move(result)});
}

bool keyed_actor_base::takes(caf::mailbox_element& element) {
  const auto& content = std::as_const(element).content();
  if (content.match_elements<consensus::keys::turn_over>()) {
    report_turn(content.get_as<consensus::keys::turn_over>(0).answer);
    return true;
  }
  if (is_exit(content)) return false;
  if (!may_work()) return true;
  using consensus::key_data::restore_items, consensus::key_data::restore_key;
  if (!content.match_elements<consensus::key_data::replace_state>() &&
      !content.match_elements<restore_key>() && !content.match_elements<restore_items>())
    return false;
  import_state(element);
  return true;
}

void keyed_actor_base::import_state(const caf::mailbox_element& element) {
  namespace data = consensus::key_data;
  const auto& content = element.content();
  auto answer = caf::make_message(true);
  try {
    if (content.match_elements<data::restore_items>()) {
      const auto& [header, items, stored_ms] = content.get_as<data::restore_items>(0);
      auto& edit = edit_of(consensus::keys::collection_kind::items, header.name);
      for (const auto& [position, value] : items) edit.elements[position] = without_schema(value);
      edit.stored_ms = stored_ms;
      edit.last = header.last;
      edit.retention = {header.count_max, header.age_max_ms};
    } else if (content.match_elements<data::restore_key>()) {
      const auto& restored = content.get_as<data::restore_key>(0);
      const auto state = without_schema(restored.state);
      if (!state.form.empty()) replace_state(state);  // If this throws, nothing must have been erased.
      erase();
      if (!state.form.empty()) replace_state(state);
      alarms_ = restored.alarms;
    } else {
      replace_state(without_schema(content.get_as<data::replace_state>(0).state));
    }
    is_replaced_ = true;
  } catch (const schema_error& problem) {
    answer = caf::make_message(caf::make_error(caf::sec::invalid_argument, std::string{problem.what()}));
  }
  answer_letter({element.sender, element.mid}, std::move(answer));
}

bool keyed_actor_base::may_work() {
  if (!lacks_lease_ && start_.permit->may_act(clock().now())) return true;
  quit(caf::make_error(service_error::fenced, std::string{"the node's lease on this key has expired"}));
  return false;
}

caf::resumable::resume_result keyed_actor_base::resume(actor_host host, std::size_t throughput) {
  const auto& watchdog = start_.watchdog;
  const bool is_watched = watchdog && watchdog->enter(clock().now());
  lacks_lease_ = watchdog && !is_watched;
  const auto result = service_actor::resume(host, throughput);
  if (is_watched) watchdog->leave();
  return result;
}

namespace consensus {

namespace {

/// Checks the options, and gives the kind its stable name and its indexes.
keyed_kind completed(keyed_kind kind) {
  try {
    if (const auto problem = kind.options.validate(); !problem.empty()) throw std::invalid_argument{problem};
    kind.indexes = keys::define_indexes(kind);
  } catch (const std::invalid_argument& problem) {
    throw std::invalid_argument{"the keyed service " + kind.name + ": " + problem.what()};
  }
  kind.name = stable_name_of(kind.name, kind.options);
  return kind;
}

child root_host_child(node_context context, keyed_kind kind, host_finder host_on,
                      const std::shared_ptr<keys::partition_hosts>& hosts) {
  child host;
  host.spec.id = "host";
  host.start = [context = std::move(context), kind = std::move(kind), host_on = std::move(host_on), hosts](
                   caf::actor_system& system, const caf::actor& supervisor) {
    return keys::spawn_key_host(system, context, kind, host_on,
                                {.hosts = hosts, .supervisor = supervisor.address()});
  };
  return host;
}

}  // namespace

child key_host_child(node_context context, keyed_kind kind, host_finder host_on) {
  return root_host_child(std::move(context), completed(std::move(kind)), std::move(host_on), nullptr);
}

application_part keyed_part(const std::string& name, std::function<keyed_kind(const services&)> kind,
                            const keyed_options& options) {
  const auto stable_name = stable_name_of(name, options);
  const auto local_name = keyed_ref::host_name(stable_name);
  std::set<std::string> aliases{options.former_names.begin(), options.former_names.end()};
  aliases.insert(name);
  aliases.erase(stable_name);
  const auto prepare = [stable_name, local_name, aliases](const services& names) {
    const auto host = names.local(local_name);
    bulwark::detail::name_key_host(host, stable_name);
    meter_as_service(host, stable_name);
    for (const auto& alias : aliases) {
      if (names.own_state(keys::state_name(alias)))
        throw std::invalid_argument{"two keyed services use the name \"" + alias + "\"; expected one"};
      const auto alias_ref = names.local(keyed_ref::host_name(alias));
      bind(alias_ref, host);
      bulwark::detail::name_key_host(alias_ref, stable_name);
      meter_as_service(alias_ref, stable_name);
    }
  };
  const auto children = [name, stable_name, local_name, kind = std::move(kind)](const services& names) {
    const auto name_on = [local_name](std::uint32_t node) { return local_name + '/' + std::to_string(node); };
    // A stable reference would buffer messages for a lost node, so they could not go to the key's next host.
    const auto host_on = [names, name_on](std::uint32_t node) -> caf::expected<caf::actor> {
      const auto host_name = name_on(node);
      if (!names.is_served(host_name)) return caf::make_error(service_error::not_handled);
      auto reference = names.whereis(host_name);
      if (reference && ref_stats(*reference).state == ref_state::bound) return reference;
      return caf::make_error(service_error::not_handled);
    };
    const auto table = keys::state_name(stable_name);
    auto context = ties_of(names, table);
    context.topic_broker = topics::broker_of(names);
    const auto hosts = keys::partition_hosts::make(names, table);
    if (hosts) context.state = hosts->directory().find_local(partitions::root_index, table);
    auto service = completed(kind(names));
    service.all_tables = names.own_state(table);
    keys::note_declared_data(service);
    auto host = root_host_child(std::move(context), service, host_on, hosts);
    host.ref = names.local(local_name);
    std::vector members{published(names, name_on(names.node()), std::move(host))};
    if (!service.indexes.empty()) members.push_back(keys::index_declarer_child(service));
    return std::vector{unlimited_supervisor("keyed-" + name, std::move(members))};
  };
  return {
      .states = {keys::table_state(keys::state_name(stable_name))}, .prepare = prepare, .children = children};
}

}  // namespace consensus

consensus::keyed_kind detail::make_keyed_kind(std::string name, const keyed_options& options,
                                              const keyed_behaviour& behaviour, keyed_spawner spawn,
                                              packed (*default_state)()) {
  const auto spawn_key = [behaviour, spawn](caf::actor_system& system, key_start start) {
    return spawn(system, start, behaviour);
  };
  return {std::move(name), options, spawn_key, default_state};
}

application_part detail::make_keyed_part(const std::string& name, const keyed_options& options,
                                         const kind_factory& make_kind) {
  return consensus::keyed_part(
      name, [=](const services& names) { return make_kind(names, name, options); }, options);
}

}  // namespace bulwark
