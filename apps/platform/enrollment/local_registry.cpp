// SPDX-License-Identifier: BSD-3-Clause
#include "local_registry.hpp"

#include <caf/all.hpp>

#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/consensus/messages.hpp"
#include "registry_machine.hpp"

namespace bulwark::node {

std::shared_ptr<const cluster::node_file> local_registry::file() const {
  const std::lock_guard guard{mutex_};
  return file_;
}

enrolment::node_registry local_registry::applied() const {
  const std::lock_guard guard{mutex_};
  return applied_;
}

/// An address from --peers may be a proxy, so it applies until that node moves. Under a launcher, it always
/// applies.
std::map<std::uint32_t, peer_address> local_registry::peers() const {
  const std::lock_guard guard{mutex_};
  const bool is_launched = cluster::launcher_link::of_process().exists();
  std::map<std::uint32_t, peer_address> addresses;
  for (const auto& [node, entry] : file_->known.nodes) {
    const bool is_configured = options_.peers.contains(node) && (is_launched || entry.at.version <= 1);
    if (node != file_->id)
      addresses[node] = is_configured ? options_.peers.at(node) : cluster::parse_address(entry.at.address);
  }
  return addresses;
}

std::optional<enrolment::command> local_registry::announcement() const {
  const std::lock_guard guard{mutex_};
  const auto logged = applied_.nodes.find(file_->id);
  if (file_->is_retired || logged == applied_.nodes.end()) return std::nullopt;
  const auto& contact = file_->known.nodes.at(file_->id).at;
  constexpr auto announce = enrolment::command::kind::announce;
  if (logged->second.at.version < contact.version)
    return enrolment::command{.what = announce, .number = file_->id, .at = contact};
  // A clone may have told this node its address and then stopped. The original corrects that once it is in
  // the log.
  for (const auto& [node, entry] : applied_.nodes) {
    const auto merged = file_->known.nodes.find(node);
    if (entry.is == enrolment::standing::in && merged != file_->known.nodes.end() &&
        merged->second.at.version > entry.at.version)
      return enrolment::command{.what = announce, .number = node, .at = merged->second.at};
  }
  return std::nullopt;
}

void local_registry::apply(const enrolment::node_registry& from_log) {
  {
    const std::lock_guard guard{mutex_};
    applied_ = from_log;
    if (is_move_pending()) {
      move_logged_at_.reset();
      process_warnings().warn(
          {"new-address", warning_level::note,
           "this node has moved to " + own_contact_.address + ", and waits for its peers to reconnect"});
    }
  }
  merge(from_log);
}

void local_registry::merge(const enrolment::node_registry& received) {
  const std::lock_guard guard{mutex_};
  auto next = *file_;
  next.known.take_in(received);
  // A copy of this disk may have announced another address under the same version.
  if (received.nodes.contains(next.id) && next.known.nodes.contains(next.id)) {
    const auto& announced = received.nodes.at(next.id).at;
    if (auto& stored = next.known.nodes.at(next.id).at; announced.version == stored.version)
      stored = announced;
  }
  if (next.known.has_ended(next.id)) {
    next.is_retired = true;
  } else if (const auto self = next.known.nodes.find(next.id); self != next.known.nodes.end()) {
    // The cluster may know of an address change that is missing from this disk.
    auto& contact = self->second.at;
    const auto now = std::chrono::steady_clock::now();
    if ((contact.address != own_contact_.address || contact.zone != own_contact_.zone) &&
        now >= next_correction_) {
      contact = {contact.version + 1, own_contact_.address, own_contact_.zone};
      next_correction_ = now + std::chrono::seconds{1};
    }
  }
  file_ = std::make_shared<const cluster::node_file>(std::move(next));
  on_change_();
}

void local_registry::correct_address() {
  const auto known = file();
  const auto self = known->known.nodes.find(known->id);
  if (self != known->known.nodes.end() &&
      (self->second.at.address != own_contact_.address || self->second.at.zone != own_contact_.zone))
    merge({});
}

/// Version 0 is an address that this node has never announced.
bool local_registry::is_move_pending() const {
  const auto logged = applied_.nodes.find(file_->id);
  if (logged == applied_.nodes.end()) return false;
  const auto& contact = logged->second.at;
  return contact.version > 0 && contact.version < own_contact_.version &&
         contact.address != own_contact_.address;
}

void local_registry::finish_move(instant now) {
  constexpr std::chrono::seconds reconnect_time{1};
  const std::lock_guard guard{mutex_};
  if (is_move_pending()) return;
  if (!move_logged_at_) move_logged_at_ = now;
  if (now - *move_logged_at_ >= reconnect_time) process_warnings().clear("new-address");
}

bool local_registry::note_rejected() {
  const std::lock_guard guard{mutex_};
  auto next = *file_;
  if (!next.is_retired && next.known.nodes.at(next.id).key.empty()) return false;
  next.is_retired = true;
  file_ = std::make_shared<const cluster::node_file>(std::move(next));
  on_change_();
  return true;
}

void local_registry::on_change(std::function<void()> callback) {
  const std::lock_guard guard{mutex_};
  on_change_ = std::move(callback);
}

std::optional<enrolment::verdict> local_registry::submit(const caf::actor& replica,
                                                         const nlohmann::json& request) {
  const auto kind = request.empty() ? consensus::request_kind::read : consensus::request_kind::write;
  std::string reply;
  caf::scoped_actor self{replica->home_system()};
  self->request(replica, std::chrono::seconds{3},
                consensus::submit{static_cast<std::uint8_t>(kind), registry_request(request)})
      .receive(
          [&](const consensus::submit_result& result) {
            if (consensus::outcome{result.outcome} == consensus::outcome::done) reply = result.reply;
          },
          [](const caf::error&) {});
  return take_reply(reply);
}

std::optional<enrolment::verdict> local_registry::take_reply(const std::string& reply) {
  const auto response = nlohmann::json::parse(reply, nullptr, false);
  if (!response.is_object()) return std::nullopt;
  // Merge only newer revisions: every merge wakes the reconciler, which may be the caller.
  if (const auto known = response.at("known").get<enrolment::node_registry>();
      known.revision > file()->known.revision)
    merge(known);
  return response.at("verdict").get<enrolment::verdict>();
}

}  // namespace bulwark::node
