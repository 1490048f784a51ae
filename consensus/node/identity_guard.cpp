// SPDX-License-Identifier: BSD-3-Clause
#include "identity_guard.hpp"

#include <chrono>
#include <utility>

#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/log_store.hpp"
#include "log/random_not_zero.hpp"

namespace bulwark::consensus {
namespace {

constexpr auto history_interval = std::chrono::seconds{1};
/// An incident that has resolved itself stays in `status` for this long.
constexpr auto incident_lifetime = std::chrono::hours{1};
/// A refused peer tries again sooner than this, which renews the warning.
constexpr auto refusal_lifetime = std::chrono::seconds{10};

}  // namespace

identity_guard::identity_guard(const node_identity& self, std::shared_ptr<disk_identity_store> disk,
                               const std::filesystem::path& log_directory, std::string architecture)
    : name_{to_string(node_id{self.node})},
      architecture_{std::move(architecture)},
      start_{random_not_zero()},
      disk_{std::move(disk)},
      file_{log_directory},
      check_{self.incarnation, architecture_, file_.memory(), std::chrono::steady_clock::now()} {
  std::unique_lock lock{mutex_};
  store(lock);
  writer_ = std::thread{[this] { run(); }};
}

void identity_guard::stop() {
  {
    const std::lock_guard lock{mutex_};
    if (std::exchange(is_stopped_, true)) return;
    for (const auto& [key, expiry] : warning_expiries_) process_warnings().clear(key);
  }
  wake_.notify_one();
  writer_.join();
}

void identity_guard::run() {
  std::unique_lock lock{mutex_};
  while (!is_stopped_) {
    wake_.wait_for(lock, history_interval, [this] { return is_urgent_ || is_stopped_; });
    is_urgent_ = false;
    if (disk_->take_log_write()) must_advance_ = true;
    if (must_advance_ || has_new_sightings_) store(lock);
    const auto now = std::chrono::steady_clock::now();
    for (const auto& [key, expiry] : warning_expiries_)
      if (expiry <= now) process_warnings().clear(key);
    std::erase_if(warning_expiries_, [now](const auto& entry) { return entry.second <= now; });
  }
}

void identity_guard::store(std::unique_lock<std::mutex>& lock) {
  auto memory = check_.memory();
  if (must_advance_) memory.own.advance(start_);
  has_new_sightings_ = false;
  lock.unlock();
  const bool is_stored = file_.store(memory);
  lock.lock();
  if (!is_stored) {
    has_new_sightings_ = true;
    if (!is_stopped_)
      report({"disk-history", warning_level::note,
              name_ + " cannot write log/history, so a rollback of its disk could go undetected; free disk "
                      "space, or restart the node if that file was replaced"},
             refusal_lifetime);
  } else if (std::exchange(must_advance_, false)) {
    check_.set_history(std::move(memory.own));
    ++revision_;
  }
}

std::string identity_guard::statement_for(std::uint32_t peer) const {
  const std::lock_guard lock{mutex_};
  return check_.statement_for(node_id{peer}, disk_->id(), std::chrono::steady_clock::now());
}

std::string identity_guard::check(std::uint32_t peer, std::string_view statement, bool is_in_session) {
  const auto peer_name = to_string(node_id{peer});
  const std::lock_guard lock{mutex_};
  if (is_stopped_) return name_ + " is stopping";
  const auto verdict =
      check_.check(node_id{peer}, statement, is_in_session, disk_->id(), std::chrono::steady_clock::now());
  if (verdict.has_memory_changed) {
    has_new_sightings_ = true;
    is_urgent_ = is_urgent_ || !is_in_session;
    if (is_urgent_) wake_.notify_one();
  }
  if (verdict.has_found_duplicate)
    report({"duplicate-peer/" + peer_name, warning_level::note,
            "two processes ran as " + peer_name +
                ", probably from a copied disk or a cloned machine; the one that started later was "
                "told to stop"},
           incident_lifetime);
  if (check_.is_duplicate()) {
    ++revision_;
    return report(
        {"duplicate-node", warning_level::problem,
         "another process runs as " + name_ +
             ", probably from a copied disk or a cloned machine, so this one takes no part in the cluster; "
             "delete the copy's data directory, or let its machine join as a new node",
         warning_bar::voting},
        incident_lifetime);
  }
  if (verdict.is_own_disk_outdated)
    if (auto problem = renumber_disk(peer_name); !problem.empty()) return problem;
  switch (verdict.fault) {
    case identity_fault::none: return {};
    case identity_fault::duplicate: return "another process runs as " + peer_name;
    case identity_fault::outdated_disk: return peer_name + " has an older copy of its disk";
    case identity_fault::other_architecture:
      return report(
          {"architecture/" + peer_name, warning_level::problem,
           peer_name + " runs on " + verdict.peer_architecture + " and " + name_ + " on " + architecture_ +
               "; all nodes must have one processor architecture, as their results would differ"},
          refusal_lifetime);
    case identity_fault::malformed: break;
  }
  return "the identity statement of " + peer_name + " is malformed";
}

std::string identity_guard::renumber_disk(const std::string& witness) {
  const auto finding = name_ + " started from an older copy of its disk than " + witness + " has seen";
  try {
    disk_->renumber();
  } catch (const log_failure& failure) {
    return report(
        {"outdated-disk", warning_level::problem, finding + ", and cannot record that: " + failure.what()},
        refusal_lifetime);
  }
  ++revision_;
  report({"outdated-disk", warning_level::note,
          finding +
              "; as with an empty disk, it votes only after it has caught up and the leader has admitted it"},
         incident_lifetime);
  return {};
}

std::string identity_guard::report(const node_warning& warning, duration lifetime) {
  warning_expiries_[warning.about] = std::chrono::steady_clock::now() + lifetime;
  if (process_warnings().warn(warning)) spdlog::warn("{}", warning.text);
  return warning.text;
}

}  // namespace bulwark::consensus
