// SPDX-License-Identifier: BSD-3-Clause
#include "group_writer.hpp"

#include <algorithm>
#include <deque>
#include <map>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/batching_actor.hpp"
#include "bulwark/actors/core/wire.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "core/table/key_records.hpp"
#include "replicated/replicated_envelope.hpp"

namespace bulwark::consensus::keys {

namespace {

struct table_exchange {
  [[nodiscard]] const exchange& command() const { return request.content.get_as<exchange>(0); }

  std::uint32_t group;
  std::string table;
  letter request;
};

struct write_waiting {
  bool ends_renewal_wait = false;
};

}  // namespace
}  // namespace bulwark::consensus::keys

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::table_exchange)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::write_waiting)

namespace bulwark::consensus::keys {
namespace {

/// Nothing more is added to a command of this size.
constexpr std::size_t joint_bytes_max = 64u << 10;
/// The hosts of a node renew their leases on the same tick, so all renewals arrive within this time.
constexpr duration renewal_wait = std::chrono::milliseconds{2};

template <class Command, class... Commands>
constexpr std::size_t position_in(message_list<Commands...> /*list*/) {
  constexpr std::array matches{std::is_same_v<Command, Commands>...};
  return static_cast<std::size_t>(std::ranges::find(matches, true) - matches.begin());
}

/// A table of version 9 has agreed on this program's layouts.
template <class Command>
std::string part_for(const Command& command, const object_form& layout = *form_of<Command>()) {
  std::string body;
  consensus::detail::append_inspected(body, command,
                                      &layout == form_of<Command>().get() ? nullptr : &layout.root());
  return make_command(position_in<Command>(replicated_table::commands{}), command_time(), 0, nullptr,
                      layout.text(), body);
}

/// A host writes through this actor from version 7 on. Each part carries its layout, and that of version 7 is
/// much shorter.
std::string exchange_part_for(const exchange& command) {
  static const auto version_7_layout = object_form::parse(
      "((848)88[(s((ss8)[(s81)][(s(ss8))]4[([((s88)(ss8)[(s81)]4[(1sss(ss8)84(s88)(88)s18)])][(1sss(ss8)84("
      "s88)(88)s18)]s88)]1))][s][4][(848)]118[(ss(8(ss8)8(88))1)][s]1[s]4(ss8)41818[(ss8)](1[(s((ss8)[(s81)]["
      "(s(ss8))]4[([((s88)(ss8)[(s81)]4[(1sss(ss8)84(s88)(88)s18)])][(1sss(ss8)84(s88)(88)s18)]s88)]1)("
      "41188s444)s)][(s(48)(8(ss8)8(88)))]4111))");
  if (command.extension.knows_version_9 && needs_version_9(command)) return part_for(command);
  if (command.extension.declared.empty()) return part_for(command, *version_7_layout);
  auto undeclared = command;
  undeclared.extension.declared.clear();
  return part_for(undeclared, *version_7_layout);
}

template <class Reply>
caf::expected<Reply> reply_to_part(std::string_view encoded) {
  const auto [status, rest] = split_reply(encoded);
  if (status == machine_answer::other_form)
    return caf::make_error(replicated_error::refused,
                           std::string{"the table of the keyed service was dropped"});
  if (status == machine_answer::refused) return caf::make_error(replicated_error::refused, std::string{rest});
  wire_reader in{rest};
  const auto form = in.take<std::string_view>();
  Reply reply{};
  if (status != machine_answer::formed_reply ||
      !consensus::detail::read_reply(rest.substr(rest.size() - in.left()), form, reply))
    return caf::make_error(replicated_error::not_understood);
  return reply;
}

/// An error means that the command may be applied.
caf::expected<joint_reply> joint_reply_in(const caf::expected<submit_result>& result) {
  if (!result && outcome_of(result.error()) == request_outcome::not_done) return joint_reply{};
  if (!result && result.error() == caf::sec::invalid_argument)
    return caf::make_error(replicated_error::too_large);
  if (!result || outcome{result->outcome} == outcome::unknown)
    return caf::make_error(replicated_error::unknown);
  if (outcome{result->outcome} != outcome::done || split_reply(result->reply).first == machine_answer::paused)
    return joint_reply{};
  if (auto reply = read_joint_reply(result->reply)) return *std::move(reply);
  return caf::make_error(replicated_error::not_understood);
}

void answer_exchanges(const std::vector<table_exchange>& batch, const caf::expected<joint_reply>& reply) {
  std::size_t part = 0, guard = 0;
  for (const auto& sent : batch) {
    caf::expected<view> table = reply ? caf::make_error(replicated_error::not_done) : reply.error();
    if (reply && reply->is_applied) {
      table = reply_to_part<view>(reply->replies.at(part++));
      const auto value = sent.command().leaves ? 0 : reply->guards.at(guard++);
      if (table) table->extension.guard = value;
    }
    answer_letter(sent.request,
                  table ? caf::make_message(std::move(*table)) : caf::make_message(table.error()));
  }
}

struct waiting_commit {
  letter caller;
  commit_request request;
};

/// The parts of the command were those of `services`.
void answer_commits(const std::vector<waiting_commit>& batch, const std::vector<std::string>& services,
                    const caf::expected<joint_reply>& reply) {
  std::map<std::string_view, std::uint64_t> revisions;
  for (std::size_t part = 0; reply && part < reply->replies.size(); ++part)
    if (const auto revision = reply_to_part<std::uint64_t>(reply->replies[part]))
      revisions[services.at(part)] = *revision;
  for (const auto& [caller, request] : batch) {
    if (!reply || reply->is_applied)
      for (const auto& key : request.keys)
        caf::anon_send(key.handle, key_control::lock_request{.step = key_control::lock_step::committed,
                                                             .attempt = request.attempt,
                                                             .revision = revisions[key.service]});
    answer_letter(caller, reply ? caf::make_message(reply->is_applied) : caf::make_message(reply.error()));
  }
}

class group_writer final : public batching_actor {
 public:
  group_writer(caf::actor_config& config, std::shared_ptr<partitions::partition_directory> directory)
      : batching_actor{config}, directory_{std::move(directory)} {}

  const char* name() const override { return "bulwark.group_writer"; }
  caf::behavior make_behavior() override {
    return {[this](write_waiting signal) {
      (signal.ends_renewal_wait ? awaits_renewals_ : is_write_scheduled_) = false;
      for (auto& [index, group] : groups_) {
        while (!group.exchanges.empty()) write_exchanges(group);
        write_commits(group);
      }
    }};
  }
  void on_exit() override { groups_.clear(); }

 private:
  struct group_queue {
    caf::actor replica;
    std::deque<table_exchange> exchanges;  ///< Each host has one at most.
    std::deque<waiting_commit> commits;    ///< Each attempt has one at most.
    bool is_committing = false;
  };

  bool takes(caf::mailbox_element& element) override {
    auto& content = element.content();
    if (content.match_elements<table_exchange>()) {
      const auto& added = content.get_as<table_exchange>(0);
      group_of(added.group).exchanges.push_back(added);
      if (added.command().extension.is_renewal) {
        if (!std::exchange(awaits_renewals_, true)) delayed_send(this, renewal_wait, write_waiting{true});
        return true;
      }
    } else if (content.match_elements<commit_request>()) {
      const auto& added = content.get_as<commit_request>(0);
      auto& group = group_of(added.group);
      group.commits.push_back({{element.sender, element.mid}, added});
      if (group.is_committing) return true;
    } else {
      return false;
    }
    if (!std::exchange(is_write_scheduled_, true)) send(this, write_waiting{});
    return true;
  }

  group_queue& group_of(std::uint32_t index) {
    auto& group = groups_[index];
    if (!group.replica) group.replica = directory_->proxy_of(system(), index, {});
    return group;
  }

  /// The command is never repeated, because a commit must not be applied twice.
  void submit_once(const group_queue& group, const joint_command& command,
                   std::function<void(const caf::expected<joint_reply>&)> callback) {
    ask<submit_result>(group.replica, holder_lease,
                       submit{.kind = static_cast<std::uint8_t>(consensus::request_kind::write),
                              .payload = joint_payload(command),
                              .deadline = clock().now() + holder_lease})
        .start(this, [callback = std::move(callback)](const caf::expected<submit_result>& result) {
          callback(joint_reply_in(result));
        });
  }

  void write_exchanges(group_queue& group) {
    joint_command joint;
    std::vector<table_exchange> batch;
    for (std::size_t size = 0; !group.exchanges.empty() && size < joint_bytes_max;
         group.exchanges.pop_front()) {
      const auto& next = batch.emplace_back(std::move(group.exchanges.front()));
      add_guards(next.command(), joint);
      joint.parts.push_back({next.table, exchange_part_for(next.command())});
      size += joint.parts.back().payload.size();
    }
    submit_once(group, joint,
                [batch = std::move(batch)](const auto& reply) { answer_exchanges(batch, reply); });
  }

  /// One outdated guard fails the whole batch. That is rare, and the attempts then commit in two phases.
  void write_commits(group_queue& group) {
    if (group.is_committing) return;
    joint_command joint;
    std::vector<waiting_commit> batch;
    std::map<std::string, commit_saves> by_service;
    const auto now = clock().now();
    for (std::size_t size = 0; !group.commits.empty() && size < joint_bytes_max; group.commits.pop_front()) {
      if (now >= group.commits.front().request.deadline) {
        answer_letter(group.commits.front().caller, caf::make_message(false));
        continue;
      }
      for (auto& [handle, service, offer] :
           batch.emplace_back(std::move(group.commits.front())).request.keys) {
        if (!std::ranges::contains(joint.required, offer.guard)) joint.required.push_back(offer.guard);
        size += offer.change.size();
        by_service[service].saves.push_back(std::move(offer.change));
      }
    }
    if (batch.empty()) return;
    std::vector<std::string> services;
    for (const auto& [service, saves] : by_service)
      joint.parts.push_back({state_name(services.emplace_back(service)), part_for(saves)});
    group.is_committing = true;
    submit_once(group, joint, [this, &group, batch = std::move(batch), services](const auto& reply) {
      group.is_committing = false;
      write_commits(group);
      answer_commits(batch, services, reply);
    });
  }

  const std::shared_ptr<partitions::partition_directory> directory_;
  std::map<std::uint32_t, group_queue> groups_;
  bool is_write_scheduled_ = false, awaits_renewals_ = false;
};

}  // namespace

caf::actor spawn_group_writer(caf::actor_system& system,
                              std::shared_ptr<partitions::partition_directory> directory) {
  return system.spawn<group_writer>(std::move(directory));
}

caf::actor table_behind_writer(const caf::actor& writer, std::uint32_t group, const std::string& service) {
  return make_relay(
      writer->home_system(), [writer, group, table = state_name(service)](const letter& request) {
        post_letter(writer,
                    {request.sender, request.id, caf::make_message(table_exchange{group, table, request})});
      });
}

}  // namespace bulwark::consensus::keys
