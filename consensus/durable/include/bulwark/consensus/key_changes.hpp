// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/actors/packed.hpp"
#include "bulwark/supervision/services.hpp"

/// Reads the change feed of a keyed service that has keyed_options::change_retention. See docs/exporting.md.
namespace bulwark {

struct change_options {
  /// The `next` of the previous page. Without it, the page is empty, and its `next` stands for now.
  std::string after{};
  std::uint32_t limit = 100;  ///< The maximum number of changes, 1 to 1000.
};
BULWARK_FIELDS(change_options)

template <class State>
struct key_change {
  std::string key{};
  std::optional<State> state{};  ///< This is empty if the key was erased, or has returned to the default.
  std::uint64_t version = 0;     ///< It increases with each change of this key.
  std::chrono::sys_time<std::chrono::milliseconds> time{};
};

template <class State>
struct change_page {
  std::vector<key_change<State>> changes{};
  std::string next{};  ///< It is never empty, and valid on every node.
  bool has_more = false;
};

// These give both templates a JSON representation.
template <class State>
void bulwark_knows_fields(const key_change<State>*) {}
template <class State>
void bulwark_knows_fields(const change_page<State>*) {}

namespace detail {
later<change_page<packed>> read_packed_changes(const services& names, const std::string& service,
                                               const change_options& options);
}

/// Returns whether the error says that changes after the cursor are gone, so the reader must start again.
[[nodiscard]] bool has_missed_changes(const caf::error& error);

/// Yields the changes after a cursor. Those of one key are in order. If some are gone, because of the
/// retention or a restore, the request is refused with status 410.
template <class State>
later<change_page<State>> read_changes(const services& names, const std::string& service,
                                       const change_options& options = {}) {
  const auto decode = [](const change_page<packed>& stored) -> caf::expected<change_page<State>> {
    change_page<State> page{.next = stored.next, .has_more = stored.has_more};
    for (const auto& [key, bytes, version, time] : stored.changes) {
      page.changes.push_back({key, std::nullopt, version, time});
      if (!bytes) continue;
      auto state = detail::read_result<State>(*bytes);
      if (!state) return state.error();
      page.changes.back().state = std::move(*state);
    }
    return page;
  };
  return detail::read_packed_changes(names, service, options).then(decode).reads_only();
}

}  // namespace bulwark
