// SPDX-License-Identifier: BSD-3-Clause
#include "admin/job_admin_service_name.hpp"
#include "admin_service.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "bulwark/jobs_command.hpp"
#include "bulwark/parts/transactions.hpp"

namespace bulwark {

namespace {

later<json_value> list_unfinished_keys(const services& names, const json_value&) {
  using namespace consensus::key_listing;
  std::vector<std::string> keyed_services;
  std::vector<later<key_page>> queries;
  for (const auto& name : detail::keyed_service_names()) {
    const auto table = names.own_state(consensus::keys::state_name(name));
    if (!table) continue;
    keyed_services.push_back(name);
    queries.push_back(ask(table, admin_timeout, list_keys{}).reads_only());
  }
  return when_all(std::move(queries)).then([keyed_services](const std::vector<key_page>& pages) {
    json_value::list prepared, outboxes;
    for (std::size_t index = 0; index < pages.size(); ++index) {
      const json_member service{"service", {keyed_services[index]}};
      for (const auto& listed : pages[index].keys) {
        const json_member key{"key", {listed.key}};
        if (!listed.transaction.empty())
          prepared.push_back({json_value::object{{"transaction", {listed.transaction}}, service, key}});
        if (listed.outbox_messages > 0)
          outboxes.push_back({json_value::object{service,
                                                 key,
                                                 {"messages", {listed.outbox_messages}},
                                                 {"next_receiver", {listed.first_receiver}}}});
      }
    }
    return json_value{
        json_value::object{{"in_doubt", {std::move(prepared)}}, {"outboxes", {std::move(outboxes)}}}};
  });
}

later<std::vector<metric_sample>> count_transactions(const services&) {
  const auto& counters = process_local<consensus::transaction_counters>();
  const auto sample = [](const char* outcome, std::uint64_t count) {
    return metric_sample{"bulwark_transaction_attempts_total",
                         "Attempts of transactions that this node has run.", "outcome", outcome,
                         static_cast<double>(count)};
  };
  return std::vector{sample("committed", counters.committed), sample("rejected", counters.rejected),
                     sample("retried", counters.retries), sample("timed_out", counters.timed_out)};
}

}  // namespace

application_part transactions(const transaction_storage_options& options) {
  return with_admin(consensus::transaction_service(options),
                    {transaction_admin_name, list_unfinished_keys, count_transactions},
                    {"transactions", "Show transactions in doubt and undelivered outbox messages",
                     run_transactions_command});
}

}  // namespace bulwark
