// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/testkit/test_node.hpp"

#include "bulwark/actors/error_names.hpp"
#include "cluster_state.hpp"
#include "frontends/simulated_front.hpp"

namespace bulwark::testkit {

namespace {

later<http_answer> ask_frontend(const detail::node_process& process, const std::string& name,
                                http_request request) {
  const auto children = process.children();
  const auto is_frontend = [&](const auto& entry) { return entry.first == "app/" + name + "-front"; };
  if (process.is_live() && process.find("app") && std::ranges::none_of(children, is_frontend))
    throw test_cluster_error{"the application on " + process.name() + " has no " + name + " frontend"};
  return fronts::ask_simulated_front(name, process.branches().services(), std::move(request));
}

class backup_in_memory final : public consensus::snapshot_writer {
 public:
  void append(std::string_view piece) override { contents += piece; }
  void seal() override {}
  void publish() override {}
  consensus::snapshot_id id() const override { return {.total = contents.size()}; }

  std::string contents;
};

http_answer response_or_status_zero(const caf::expected<http_answer>& outcome) {
  if (!outcome) return {.status = 0, .body = error_sentence(outcome.error())};
  return *outcome;
}

}  // namespace

bool test_node::is_running() const { return cluster_->node(id_).is_running(); }

const services& test_node::services() const { return cluster_->node(id_).process->branches().services(); }

caf::actor_system& test_node::system() const { return cluster_->node(id_).process->runtime().system(); }

std::shared_ptr<const membership_group> test_node::group() const {
  return cluster_->node(id_).process->branches().board()->latest();
}

std::vector<node_warning> test_node::warnings() const {
  return cluster_->node(id_).process->local<node_warnings>().all();
}

std::vector<std::string> test_node::tree() const {
  std::vector<std::string> lines;
  for (auto& [path, state] : cluster_->node(id_).process->children())
    lines.push_back(path.append(" ").append(state));
  return lines;
}

later<http_answer> test_node::http(http_request request) const {
  return ask_frontend(*cluster_->node(id_).process, "http", std::move(request));
}

later<std::string> test_node::line(std::string request) const {
  return ask_frontend(*cluster_->node(id_).process, "lines", {.body = std::move(request)})
      .then([](const http_answer& response) { return response.body; });
}

later<std::string> test_node::backup() const {
  const auto output = std::make_shared<backup_in_memory>();
  const auto open = [output](consensus::slot) {
    output->contents.clear();
    return std::shared_ptr<consensus::snapshot_writer>{output};
  };
  return cluster_->node(id_).process->partitions().save_backup({open}).then(
      [output](const consensus::snapshot_id&) { return output->contents; });
}

http_answer test_node::post(std::string target, std::string body, std::string idempotency_key) const {
  return response_or_status_zero(
      try_await(http({"POST", std::move(target), std::move(body), std::move(idempotency_key)})));
}

http_answer test_node::get(std::string target) const {
  return response_or_status_zero(try_await(http({"GET", std::move(target)})));
}

void test_node::launch(caf::actor_system& process, const std::shared_ptr<call_record>& record,
                       detail::client_task task) const {
  cluster_->calls.start(cluster_->process_of(process), record, std::move(task));
}

void test_node::wait_for(const call_record& record) const {
  cluster_->run_until([&] { return !record.pending(); }, duration::max());
}

void test_node::throw_call_failure(const caf::error& error) const {
  cluster_->fail("a call on " + detail::node_name(id_) + " failed: " + error_sentence(error) +
                 " (use try_call() or try_await() where an error is acceptable)");
}

}  // namespace bulwark::testkit
