// SPDX-License-Identifier: BSD-3-Clause
#include "topic_broker.hpp"

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/reply_promise.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "bulwark/consensus/core/topic_receiver.hpp"
#include "bulwark/consensus/core/topic_sender.hpp"
#include "bulwark/consensus/topic.hpp"
#include "lease/lease_holder.hpp"
#include "log/random_not_zero.hpp"
#include "subscriber_table.hpp"

namespace bulwark::consensus::topics {

namespace {

constexpr duration broker_tick = std::chrono::milliseconds{100};
constexpr duration batch_timeout = std::chrono::seconds{1};
constexpr duration publish_timeout = std::chrono::seconds{10};
constexpr std::size_t publication_bytes_max = 64u << 10;

[[maybe_unused]] const bool knows_topic_messages =
    bulwark::detail::declare_block<bulwark_messages>("bulwark's topics");

std::string broker_name(const services& names) {
  return broker_service + ('/' + std::to_string(names.node()));
}

/// Carries out the decisions of a topic_sender and a topic_receiver.
class topic_broker final : public service_actor {
 public:
  topic_broker(caf::actor_config& config, const services& names)
      : service_actor{config},
        names_{names},
        subscribers_{subscribers_of(names)},
        name_{broker_name(names)} {}

  const char* name() const override { return "bulwark.topic_broker"; }

  caf::behavior make_behavior() override {
    subscribers_->report_gap();
    tick();
    return {[this](const publish_request& incoming) {
              accept(incoming.messages, reply_promise{this});
              return reply_promise::later();
            },
            [this](topic_batch& batch) {
              if (receiver_.accept(batch, clock().now())) subscribers_->report_gap();
              for (const auto& message : batch.messages) deliver(message);
            }};
  }

  void on_exit() override {
    publishers_.clear();
    names_.reset();
  }

 private:
  void tick() {
    refresh_peers();
    subscribers_->tick();
    advance();
    bulwark::detail::wait_then(this, broker_tick, [this] { tick(); });
  }

  void refresh_peers() {
    auto brokers = names_->instances(broker_service);
    is_listed_ = brokers.erase(name_) > 0;
    is_closed_ = is_closed_ || (!is_listed_ && names_->is_draining());
    if (is_closed_) sender_.close();
    sender_.set_peers(brokers);
    if (receiver_.check_peers(brokers, clock().now())) subscribers_->report_gap();
  }

  void accept(const std::vector<publication>& messages, reply_promise publisher) {
    if (!is_listed_) refresh_peers();
    // The other brokers watch only those that are listed, so they could not report this message as missing.
    if (!is_listed_ || is_closed_)
      return publisher.deliver(
          caf::make_error(service_error::not_handled,
                          std::string{"this node cannot publish while it joins or leaves the cluster"}));
    if (sender_.is_full())
      return publisher.deliver(
          caf::make_error(service_error::overloaded,
                          std::string{"16 MiB of published messages are waiting for other nodes"}));
    for (const auto& message : messages) {
      sender_.add(message);
      publishers_.emplace_back();
      if (&message == &messages.back()) publishers_.back() = publisher;
      if (receiver_.is_new(message)) deliver(message);
    }
    advance();
  }

  void advance() {
    const request_tracing::scope untraced{{}};  // A batch belongs to no single request.
    for (const bool has_majority : sender_.take_settled()) {
      if (auto& publisher = publishers_.front(); publisher && has_majority) {
        publisher->deliver(caf::unit);
      } else if (publisher) {
        publisher->deliver(caf::make_error(
            service_error::partly_done, std::string{"the message has not reached a majority of the nodes"}));
      }
      publishers_.pop_front();
    }
    for (auto& [peer, batch] : sender_.take_batches(clock().now()))
      transmit(peer, std::move(batch))
          .start(this, [this, receiver = peer](const caf::expected<bulwark::done>& reply) {
            sender_.on_reply(receiver, bool{reply});
            advance();
          });
  }

  later<bulwark::done> transmit(const std::string& peer, topic_batch batch) const {
    const auto reference = names_->whereis(peer);
    // A reference buffers messages for a lost node, and publishers should not wait for that.
    if (reference && !batch.messages.empty())
      if (const auto stats = ref_stats(*reference); stats.bindings > 0 && stats.state != ref_state::bound)
        return caf::make_error(service_error::not_handled);
    return ask(reference, batch_timeout, std::move(batch));
  }

  void deliver(const publication& message) {
    subscribers_->deliver(message.topic, [&] {
      try {
        return load_message(home_system(), {message.type, message.value});
      } catch (const schema_error& problem) {
        complain("topic " + message.type,
                 std::string{"a published message was not delivered: "} + problem.what());
        return caf::make_message(messages_missed{message.topic});
      }
    });
  }

  std::optional<services> names_;
  const std::shared_ptr<subscriber_table> subscribers_;
  const std::string name_;
  topic_sender sender_{name_, random_not_zero()};
  topic_receiver& receiver_ = subscribers_->receiver;
  /// There is an entry for each message in the sender's backlog. The last message of a request has its
  /// promise.
  std::deque<std::optional<reply_promise>> publishers_;
  bool is_listed_ = false;
  bool is_closed_ = false;
};

}  // namespace

std::shared_ptr<subscriber_table> subscribers_of(const services& names) {
  return std::static_pointer_cast<subscriber_table>(names.attachment(broker_service));
}

caf::actor broker_of(const services& names) {
  return subscribers_of(names) ? names.local(broker_service) : caf::actor{};
}

child broker_child(const services& names) {
  child broker;
  broker.spec.id = "broker";
  broker.ref = broker_of(names);
  broker.start = [names](caf::actor_system& system, const caf::actor&) {
    return caf::actor{system.spawn<topic_broker>(names)};
  };
  return unlimited_supervisor("topics", {published(names, broker_name(names), std::move(broker))});
}

void require_topic_name(const std::string& name) {
  if (name.empty() || name.size() > 255)
    throw std::invalid_argument{"the topic's name has " + std::to_string(name.size()) +
                                " bytes; expected 1 to 255"};
}

publication make_publication(caf::actor_system& system, const std::string& topic_name,
                             const caf::message& content) {
  require_topic_name(topic_name);
  auto [type, value] = store_message(system, content);
  if (value.size() > publication_bytes_max)
    throw std::invalid_argument{"the published message takes " + std::to_string(value.size()) +
                                " bytes; expected at most 65536"};
  return {topic_name, std::move(type), std::move(value)};
}

later<done> publish(const caf::actor& broker, std::vector<publication> messages) {
  if (!broker) return caf::make_error(service_error::not_handled, std::string{missing_part_problem});
  return ask(broker, publish_timeout, publish_request{std::move(messages)});
}

}  // namespace bulwark::consensus::topics
