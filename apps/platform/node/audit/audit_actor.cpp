// SPDX-License-Identifier: BSD-3-Clause
#include "audit_actor.hpp"

#include <caf/all.hpp>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "audit_machine.hpp"
#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "node/control_actor.hpp"
#include "node/group_json.hpp"
#include "node/root_requests.hpp"
#include "os/whole_file.hpp"

namespace bulwark::node {

namespace {

using nlohmann::json;

constexpr std::size_t pending_entries_max = 1000;
constexpr backoff_options audit_retries{.initial = std::chrono::milliseconds{250},
                                        .max = std::chrono::seconds{5}};

class audit_actor final : public system_actor {
 public:
  audit_actor(caf::actor_config& config, caf::actor replica, std::filesystem::path file, std::string node)
      : system_actor{config}, replica_{std::move(replica)}, file_{std::move(file)}, node_{std::move(node)} {}

  const char* name() const override { return "bulwark.audit"; }

  caf::behavior make_behavior() override {
    load();
    flush();
    return {[this](audit_entry& entry) -> caf::result<bool> {
      add(std::move(entry));
      if (is_failing_) {
        save();
        return true;
      }
      waiting_.push_back(make_response_promise<bool>());
      const auto promise = waiting_.back();
      flush();
      return promise;
    }};
  }

  void on_exit() override {
    save();
    waiting_.clear();
    replica_ = nullptr;
  }

 private:
  void add(audit_entry entry) {
    entry.node = node_;
    if (entry.local_user) entry.who = cluster::user_name(*entry.local_user) + '@' + node_;
    if (pending_.size() < pending_entries_max) return pending_.push_back(std::move(entry));
    spdlog::warn("audit: the cluster has no quorum, so this entry is lost: {}",
                 cluster::compact(json(entry)));
  }

  void flush() {
    if (consensus::cluster_version() == consensus::first_cluster_version) {
      pending_.clear();  // Earlier releases cannot apply the command.
      return release();
    }
    if (pending_.empty() || std::exchange(is_busy_, true)) return;
    const auto count = static_cast<std::ptrdiff_t>(pending_.size());
    submit_to_root(replica_, audit_request({{"record", pending_}}), "the audit log")
        .start(this, [this, count](const caf::expected<std::string>& reply) {
          if (!reply) return retry_later();
          is_busy_ = is_failing_ = false;
          delays_ = backoff{audit_retries};
          pending_.erase(pending_.begin(), pending_.begin() + count);
          if (has_file_) save();
          if (pending_.empty()) release();
          flush();
        });
    // Without a quorum, the process may be ended long before the command fails.
    bulwark::detail::wait_then(this, audit_wait / 2, [this] {
      if (pending_.empty()) return;
      save();
      release();
    });
  }

  void retry_later() {
    is_failing_ = true;
    save();
    release();
    bulwark::detail::wait_then(this, delays_.next(0.5), [this] {
      is_busy_ = false;
      flush();
    });
  }

  void release() {
    for (auto& promise : std::exchange(waiting_, {})) promise.deliver(true);
  }

  void load() try {
    const auto text = cluster::read_whole(file_);
    has_file_ = text.has_value();
    if (text) json::parse(*text).get_to(pending_);
  } catch (const std::exception& problem) {
    spdlog::warn("audit: {} cannot be read: {}", file_.string(), problem.what());
  }

  void save() try {
    if (!pending_.empty()) cluster::write_whole(file_, cluster::compact(json(pending_)));
    if (pending_.empty() && has_file_) std::filesystem::remove(file_);
    has_file_ = !pending_.empty();
  } catch (const std::exception& problem) {
    spdlog::warn("audit: entries wait only in memory: {}", problem.what());
  }

  caf::actor replica_;
  const std::filesystem::path file_;
  const std::string node_;
  std::vector<audit_entry> pending_;
  std::vector<caf::typed_response_promise<bool>> waiting_;
  backoff delays_{audit_retries};
  bool is_busy_ = false, is_failing_ = false, has_file_ = false;
};

void handle_audit(control_actor& self, operation_call& call) {
  const auto question = audit_request({{"after", call.argument("after")},
                                       {"since_ms", call.argument("since_ms")},
                                       {"now_ms", cluster_time().earliest_ms}});
  respond_with(self, query_root(self.options().replica, question, "the audit log"), call.reply);
}

void handle_set_audit_retention(control_actor& self, operation_call& call) {
  const auto seconds = cluster::field<std::uint32_t>(call.request, "retention_s").value_or(0);
  if (seconds == 0) return call.reply(failure(R"(expected a number above 0 in "retention_s")"));
  respond_with(
      self,
      submit_to_root(self.options().replica, audit_request({{"retention_s", seconds}}), "the audit log"),
      call.reply);
}

}  // namespace

caf::actor spawn_audit(caf::actor_system& system, caf::actor replica, const std::filesystem::path& data,
                       std::string node) {
  return system.spawn<audit_actor, caf::detached>(std::move(replica), data / "audit-pending",
                                                  std::move(node));
}

json run_audited(const caf::actor& audit, const std::optional<audit_entry>& entry,
                 const std::function<json()>& handler) {
  if (!entry) return handler();
  caf::scoped_actor self{audit->home_system()};
  const auto record = [&](const audit_entry& version) {
    self->request(audit, audit_wait, version).receive([](bool) {}, [](const caf::error&) {});
  };
  record(*entry);
  try {
    auto response = handler();
    record(entry->answered_by(response));
    return response;
  } catch (const std::exception& problem) {
    record(entry->answered_by(failure(problem.what())));
    throw;
  }
}

std::vector<admin_operation> audit_operations() {
  constexpr auto cli = transport::socket | transport::admin_port;
  // The entries name keys and jobs, which a user who may only read does not see.
  return {{"audit", enrolment::right::manage, cli, handle_audit},
          {"set_audit_retention", enrolment::right::operate, cli, handle_set_audit_retention}};
}

}  // namespace bulwark::node
