// SPDX-License-Identifier: BSD-3-Clause
#include "own_register.hpp"

#include <caf/all.hpp>

#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/consensus/messages.hpp"
#include "register_machine.hpp"

namespace bulwark::node {

cluster::node_file own_register::file() const {
  const std::lock_guard guard{mutex_};
  return file_;
}

enrolment::node_register own_register::applied() const {
  const std::lock_guard guard{mutex_};
  return applied_;
}

/// --peers may name a proxy, and so holds until that node moves. A launcher always knows best.
std::map<std::uint32_t, peer_address> own_register::peers() const {
  const std::lock_guard guard{mutex_};
  const bool is_launched = cluster::launcher_link::of_process().exists();
  std::map<std::uint32_t, peer_address> all;
  for (const auto& [node, one] : file_.known.nodes) {
    const bool is_told = options_.peers.contains(node) && (is_launched || one.at.version <= 1);
    if (node != file_.id)
      all[node] = is_told ? options_.peers.at(node) : cluster::parse_address(one.at.address);
  }
  return all;
}

void own_register::apply(const enrolment::node_register& from_log) {
  {
    const std::lock_guard guard{mutex_};
    applied_ = from_log;
  }
  hear(from_log);
}

void own_register::hear(const enrolment::node_register& told) {
  const std::lock_guard guard{mutex_};
  auto& known = file_.known;
  known.take_in(told);
  const auto self = known.nodes.find(file_.id);
  if (self == known.nodes.end() ? known.is_retired(file_.id)
                                : self->second.is == enrolment::standing::released) {
    file_.is_retired = true;
  } else if (self != known.nodes.end()) {
    // The cluster has heard of a move that this disk has forgotten.
    auto& at = self->second.at;
    if ((at.address != is_.address || at.zone != is_.zone) && corrections_left_-- > 0)
      at = {at.version + 1, is_.address, is_.zone};
  }
  wake_();
}

void own_register::note_retired() {
  const std::lock_guard guard{mutex_};
  file_.is_retired = true;
  wake_();
}

void own_register::on_news(std::function<void()> wake) {
  const std::lock_guard guard{mutex_};
  wake_ = std::move(wake);
}

std::optional<enrolment::verdict> own_register::tell(const caf::actor& replica, const nlohmann::json& what) {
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
  const auto told = nlohmann::json::parse(reply, nullptr, false);
  if (!told.is_object()) return std::nullopt;
  // Only what is new: each revision wakes the steward, which may be who asks.
  if (const auto known = told.at("known").get<enrolment::node_register>();
      known.revision > file().known.revision)
    hear(known);
  return told.at("verdict").get<enrolment::verdict>();
}

}  // namespace bulwark::node
