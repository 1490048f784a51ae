// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/topic.hpp"

#include "subscriber_table.hpp"
#include "topic_broker.hpp"

namespace bulwark {

namespace {

/// A subscriber with this many messages in its mailbox gets no more. It gets the notice once half of them are
/// handled.
constexpr std::int64_t subscriber_mailbox_max = 4096;

}  // namespace

application_part topics() {
  const auto prepare = [](const services& names) {
    names.attachment(consensus::topics::broker_service,
                     std::make_shared<consensus::topics::subscriber_table>());
  };
  return {.prepare = prepare, .children = [](const services& names) {
            return std::vector{consensus::topics::broker_child(names)};
          }};
}

topic::topic(const services& names, std::string name) : names_{names}, name_{std::move(name)} {
  if (!consensus::topics::subscribers_of(names))
    throw std::invalid_argument{consensus::topics::missing_part_problem};
  consensus::topics::require_topic_name(name_);
}

later<done> topic::publish_content(const caf::message& content) const {
  return later<done>{done{}}.then(
      [broker = consensus::topics::broker_of(names_), name = name_, content]() -> later<done> {
        try {
          return consensus::topics::publish(
              broker, {consensus::topics::make_publication(broker->home_system(), name, content)});
        } catch (const std::invalid_argument& problem) {
          return caf::make_error(caf::sec::invalid_argument, std::string{problem.what()});
        }
      });
}

void topic::subscribe(service_actor* subscriber) const {
  const auto offer = [address = subscriber->address()](const caf::message& content) {
    const auto actor = caf::actor_cast<caf::actor>(address);
    if (!actor) return true;
    const auto limit =
        content.match_elements<messages_missed>() ? subscriber_mailbox_max / 2 : subscriber_mailbox_max;
    if (gauge_of(actor)->depth() >= limit) return false;
    caf::anon_send(actor, content);
    return true;
  };
  const auto is_gone = [address = subscriber->address()] { return !caf::actor_cast<caf::actor>(address); };
  consensus::topics::subscribers_of(names_)->add(name_, subscriber, {offer, is_gone});
}

void topic::unsubscribe(service_actor* subscriber) const {
  consensus::topics::subscribers_of(names_)->remove(name_, subscriber);
}

std::shared_ptr<const void> topic::listen(std::function<bool(const caf::message&)> listener) const {
  const auto table = consensus::topics::subscribers_of(names_);
  const auto owner = std::make_shared<const std::string>(name_);
  table->add(name_, owner.get(), {std::move(listener), [] { return false; }});
  return {owner.get(), [table, owner](const void*) { table->remove(*owner, owner.get()); }};
}

}  // namespace bulwark
