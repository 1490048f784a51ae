// SPDX-License-Identifier: BSD-3-Clause
#include "row_repair.hpp"

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/crc32c.hpp"
#include "core/rows/row_pages.hpp"
#include "log/random_not_zero.hpp"

namespace bulwark::consensus::rows {

namespace {

constexpr duration search_pause_min = std::chrono::milliseconds{100},
                   search_pause_max = std::chrono::seconds{2};
constexpr duration copy_page_timeout = std::chrono::seconds{20};
/// A broken connection must not undo hours of copying.
constexpr retry_options copy_page_retries{
    .tries = 6,
    .delays = {.initial = std::chrono::milliseconds{500}, .max = std::chrono::seconds{8}},
    .is_repeatable = true};

}  // namespace

row_repair::~row_repair() {
  if (is_running_) process_warnings().clear(warning_subject());
  drop_import();
}

void row_repair::drop_import() {
  if (import_) settings().pace->on_copy_ended(calls_.now());
  calls_.release(std::exchange(import_, nullptr));
}

void row_repair::warn(const std::string& progress) const {
  const node_warning warning{warning_subject(), warning_level::problem,
                             "keys on disk are damaged (" + loss() + "); " + progress, warning_bar::leading};
  if (process_warnings().warn(warning)) spdlog::error("{}", warning.text);
}

void row_repair::begin() {
  if (!loss().empty() && !std::exchange(is_running_, true)) start_over();
}

void row_repair::start_over() {
  drop_import();
  if (loss().empty()) {  // The replica was far behind, and so has received rows with a snapshot.
    is_running_ = false;
    process_warnings().clear(warning_subject());
    return;
  }
  warn("the node waits for a copy from a peer. If no other node has them, restore a backup");
  search_pause_ = std::clamp(2 * search_pause_, search_pause_min, search_pause_max);
  bulwark::detail::wait_then(&self_, search_pause_, [this] { choose_peer(); });
}

void row_repair::choose_peer() {
  const auto peers = settings().find_peers();
  if (peers.empty() || loss().empty() || !settings().pace->allows_copy(calls_.now())) return start_over();
  const auto following = peers.upper_bound(peer_);
  peer_ = (following == peers.end() ? peers.begin() : following)->first;
  request_ = {settings().location.owner, random_not_zero(), number(calls_.context().snapshot_needs.load())};
  fetch_page();
}

void row_repair::fetch_page() {
  const auto ask_peer = [this]() -> later<storage_wire::copy_page> {
    const auto peers = settings().find_peers();
    if (!peers.contains(peer_)) return caf::make_error(service_error::not_handled);
    return ask(peers.at(peer_), copy_page_timeout, request_);
  };
  later<done>{done{}}
      .then(ask_peer)
      .retry(import_ ? copy_page_retries : retry_options{.tries = 1})
      .start(&self_, [this](caf::expected<storage_wire::copy_page> page) {
        take(page ? std::move(*page) : storage_wire::copy_page{});
      });
}

void row_repair::take(storage_wire::copy_page page) {
  if (!page.is_found || page.checksum != crc32c(page.data) || !is_page(page.data) || loss().empty())
    return start_over();
  if (!import_) {
    warn("the node is copying them from " + to_string(peer_));
    import_ = std::make_shared<row_import>(calls_.context().stored, settings().budget->commit_bytes());
  }
  request_.from = std::move(page.next);
  const auto data = std::make_shared<const bytes>(std::move(page.data));
  calls_.run([target = import_, data](row_context&) { target->add(*data); },
             [this] {
               if (request_.from.empty()) return finish();
               fetch_page();
             });
}

void row_repair::finish() {
  const auto restart = [this] {
    spdlog::info("the keys in {} are repaired with a copy from {}, and their replica restarts",
                 settings().location.path.string(), to_string(peer_));
    settings().on_repaired();
    self_.quit(caf::exit_reason::user_shutdown);
  };
  calls_.run([target = import_](row_context&) { target->repair(); }, restart);
}

}  // namespace bulwark::consensus::rows
