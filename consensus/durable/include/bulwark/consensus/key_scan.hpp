// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <vector>

#include "bulwark/actors/packed.hpp"
#include "bulwark/consensus/core/key_scan_messages.hpp"
#include "bulwark/supervision/services.hpp"

namespace bulwark {

struct scan_options {
  std::string prefix{};
  std::string after{};  ///< The `next` of the previous page. It is valid on every node, and never expires.
  std::uint32_t limit = 100;  ///< The maximum number of keys, 1 to 1000.
};
BULWARK_FIELDS(scan_options)

template <class State>
struct scan_entry {
  std::string key{};
  State state{};
};

template <class State>
struct scan_page {
  std::vector<scan_entry<State>> entries{};
  std::string next{};  ///< This is empty on the last page. Earlier pages may be short, or even empty.
  std::vector<std::string> unreadable{};  ///< The keys whose states this program cannot read as a State.
};

// These give both templates a JSON representation.
template <class State>
void bulwark_knows_fields(const scan_entry<State>*) {}
template <class State>
void bulwark_knows_fields(const scan_page<State>*) {}

namespace detail {
/// An operator's tool does not wait for transactions, because it must work while one of them is stuck.
later<consensus::key_scan::scan_reply> scan_packed(const services& names, const std::string& service,
                                                   const scan_options& options,
                                                   bool awaits_transactions = true);
template <class State>
later<scan_page<State>> unpack_page(const later<consensus::key_scan::scan_reply>& future) {
  const auto decode = [](const consensus::key_scan::scan_reply& reply) {
    scan_page<State> page{.next = reply.next};
    for (const auto& found : reply.keys) {
      if (found.state.form.empty()) continue;
      if (auto state = detail::read_result<State>(found.state)) {
        page.entries.push_back({found.key, std::move(*state)});
      } else {
        page.unreadable.push_back(found.key);
      }
    }
    return page;
  };
  return future.then(decode).reads_only();
}

}  // namespace detail

/// Yields one page of a keyed service's saved states in the byte order of their keys, without activating any
/// actor. It shows every change that was acknowledged before the call. Keys with the default state are left
/// out. See docs/keyed.md.
template <class State>
later<scan_page<State>> scan_keys(const services& names, const std::string& service,
                                  const scan_options& options = {}) {
  return detail::unpack_page<State>(detail::scan_packed(names, service, options));
}

}  // namespace bulwark
