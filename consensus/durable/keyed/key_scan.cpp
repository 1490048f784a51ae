// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/key_scan.hpp"

#include <algorithm>

#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/outbox.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "table_reads.hpp"

namespace bulwark {

namespace {

constexpr duration scan_timeout = std::chrono::seconds{10};

/// Also accepts the former names of a service.
caf::expected<caf::actor> find_key_table(const services& names, const std::string& service) try {
  const auto stable_name = detail::address_of_key(names.keyed(service)["any key"]).service;
  return names.own_state(consensus::keys::state_name(stable_name));
} catch (const std::invalid_argument& problem) {
  return caf::make_error(caf::sec::invalid_argument, std::string{problem.what()});
}

using consensus::key_scan::key_in_doubt;
using consensus::key_scan::scan_reply;

/// A transaction is acknowledged before its keys have saved the commit. So the page is read again until the
/// attempts that had prepared its keys at first have ended. Later attempts were not acknowledged in time.
later<scan_reply> await_transactions(const later<scan_reply>& query, const scan_reply& page,
                                     std::uint32_t waits) {
  if (page.in_doubt.empty()) return page;
  const auto check = [query, waits, awaited = page.in_doubt, end = page.next](scan_reply again) {
    again.end_at(end);
    std::erase_if(again.in_doubt,
                  [&](const key_in_doubt& found) { return !std::ranges::contains(awaited, found); });
    return await_transactions(query, again, waits + 1);
  };
  return consensus::keys::wait_for_transaction(waits)
      .then([query] { return query; })
      .reads_only()
      .then(check)
      .reads_only();
}

}  // namespace

later<consensus::key_scan::scan_reply> detail::scan_packed(const services& names, const std::string& service,
                                                           const scan_options& options,
                                                           bool awaits_transactions) {
  using namespace consensus::key_scan;
  if (options.limit == 0 || options.limit > page_size_max)
    return caf::make_error(caf::sec::invalid_argument,
                           "the limit is " + std::to_string(options.limit) + "; expected 1 to 1000");
  const auto after = consensus::keys::key_in_cursor(options.after);
  if (std::max(options.prefix.size(), after.size()) > consensus::keys::key_bytes_max)
    return caf::make_error(caf::sec::invalid_argument,
                           std::string{"the prefix or the cursor is too long; expected at most 255 bytes"});
  const auto query = [=] {
    return ask(find_key_table(names, service), scan_timeout, scan_query{options.prefix, after, options.limit})
        .reads_only()
        .retry({.tries = 100});
  };
  const auto learn = [](scan_reply reply) {
    learn_schemas(reply.schemas);
    reply.next = consensus::keys::cursor_after(reply.next);
    return reply;
  };
  const auto read = later<done>{done{}}.then(query).reads_only();
  const auto settle = [read, awaits_transactions](const scan_reply& page) -> later<scan_reply> {
    if (!awaits_transactions) return page;
    return await_transactions(read, page, 0);
  };
  return read.then(settle).then(learn).within(scan_timeout).reads_only();
}

}  // namespace bulwark
