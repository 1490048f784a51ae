// SPDX-License-Identifier: BSD-3-Clause
#include "local_registry.hpp"

#include <caf/all.hpp>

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

/// --peers may name a proxy, and so holds until that node moves. A launcher always knows best.
std::map<std::uint32_t, peer_address> local_registry::peers() const {
  const std::lock_guard guard{mutex_};
  const bool is_launched = cluster::launcher_link::of_process().exists();
  std::map<std::uint32_t, peer_address> all;
  for (const auto& [node, one] : file_->known.nodes) {
    const bool is_told = options_.peers.contains(node) && (is_launched || one.at.version <= 1);
    if (node != file_->id)
      all[node] = is_told ? options_.peers.at(node) : cluster::parse_address(one.at.address);
  }
  return all;
}

std::optional<enrolment::command> local_registry::announcement() const {
  const std::lock_guard guard{mutex_};
  const auto logged = applied_.nodes.find(file_->id);
  if (file_->is_retired || logged == applied_.nodes.end()) return std::nullopt;
  const auto& at = file_->known.nodes.at(file_->id).at;
  constexpr auto announce = enrolment::command::kind::announce;
  if (logged->second.at.version < at.version)
    return enrolment::command{.what = announce, .number = file_->id, .at = at};
  // A clone may have told this node its address and then stopped. The original corrects that once it is in
  // the log.
  for (const auto& [node, entry] : applied_.nodes) {
    const auto heard = file_->known.nodes.find(node);
    if (entry.is == enrolment::standing::in && heard != file_->known.nodes.end() &&
        heard->second.at.version > entry.at.version)
      return enrolment::command{.what = announce, .number = node, .at = heard->second.at};
  }
  return std::nullopt;
}

void local_registry::apply(const enrolment::node_registry& from_log) {
  {
    const std::lock_guard guard{mutex_};
    applied_ = from_log;
  }
  hear(from_log);
}

void local_registry::hear(const enrolment::node_registry& told) {
  const std::lock_guard guard{mutex_};
  auto next = *file_;
  next.known.take_in(told);
  // A copy of this disk may have announced another address under the same version.
  if (told.nodes.contains(next.id) && next.known.nodes.contains(next.id)) {
    const auto& announced = told.nodes.at(next.id).at;
    if (auto& own = next.known.nodes.at(next.id).at; announced.version == own.version) own = announced;
  }
  if (next.known.has_ended(next.id)) {
    next.is_retired = true;
  } else if (const auto self = next.known.nodes.find(next.id); self != next.known.nodes.end()) {
    // The cluster has heard of a move that this disk has forgotten.
    auto& at = self->second.at;
    const auto now = std::chrono::steady_clock::now();
    if ((at.address != is_.address || at.zone != is_.zone) && now >= next_correction_) {
      at = {at.version + 1, is_.address, is_.zone};
      next_correction_ = now + std::chrono::seconds{1};
    }
  }
  file_ = std::make_shared<const cluster::node_file>(std::move(next));
  wake_();
}

void local_registry::correct_address() {
  const auto known = file();
  const auto self = known->known.nodes.find(known->id);
  if (self != known->known.nodes.end() &&
      (self->second.at.address != is_.address || self->second.at.zone != is_.zone))
    hear({});
}

bool local_registry::note_turned_away() {
  const std::lock_guard guard{mutex_};
  auto next = *file_;
  if (!next.is_retired && next.known.nodes.at(next.id).key.empty()) return false;
  next.is_retired = true;
  file_ = std::make_shared<const cluster::node_file>(std::move(next));
  wake_();
  return true;
}

void local_registry::on_news(std::function<void()> wake) {
  const std::lock_guard guard{mutex_};
  wake_ = std::move(wake);
}

std::optional<enrolment::verdict> local_registry::tell(const caf::actor& replica,
                                                       const nlohmann::json& what) {
  const auto kind = what.empty() ? consensus::request_kind::read : consensus::request_kind::write;
  std::string reply;
  caf::scoped_actor self{replica->home_system()};
  self->request(replica, std::chrono::seconds{3},
                consensus::submit{static_cast<std::uint8_t>(kind), register_request(what)})
      .receive(
          [&](const consensus::submit_result& result) {
            if (consensus::outcome{result.outcome} == consensus::outcome::done) reply = result.reply;
          },
          [](const caf::error&) {});
  return take_reply(reply);
}

std::optional<enrolment::verdict> local_registry::take_reply(const std::string& reply) {
  const auto told = nlohmann::json::parse(reply, nullptr, false);
  if (!told.is_object()) return std::nullopt;
  // Only what is new: each revision wakes the membership_reconciler, which may be who asks.
  if (const auto known = told.at("known").get<enrolment::node_registry>();
      known.revision > file()->known.revision)
    hear(known);
  return told.at("verdict").get<enrolment::verdict>();
}

}  // namespace bulwark::node
