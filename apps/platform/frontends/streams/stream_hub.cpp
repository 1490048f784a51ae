// SPDX-License-Identifier: BSD-3-Clause
#include "stream_hub.hpp"

namespace bulwark::fronts {

namespace {
constexpr std::size_t posted_bytes_max = 16u << 20;
constexpr std::size_t live_bytes_max = 128u << 20;
}  // namespace

void stream_hub::add(const stream_source& source, event_stream& client) {
  auto& listeners = audiences_[source.id];
  listeners.clients.insert(&client);
  if (!listeners.subscription)
    listeners.subscription = source.channel.listen(
        [this, source](const caf::message& content) { return forward(source, content); });
  client.push(missed_event("connected"));
}

void stream_hub::remove(const std::string& source_id, event_stream& client) {
  const auto found = audiences_.find(source_id);
  if (found == audiences_.end()) return;
  found->second.clients.erase(&client);
  if (found->second.clients.empty()) audiences_.erase(found);
}

bool stream_hub::forward(const stream_source& source, const caf::message& content) {
  if (posted_bytes_ >= posted_bytes_max) return false;
  event_ptr event;
  std::optional<stream_event> formatted;
  if (content.match_elements<messages_missed>() ||
      !contain("formatting an event", [&] { formatted = source.format(content); }).empty()) {
    event = missed_event("gap");
  } else if (formatted) {
    *live_bytes_ += formatted->size();
    event.reset(new stream_event{std::move(*formatted)}, [live = live_bytes_](const stream_event* released) {
      *live -= released->size();
      delete released;
    });
  } else {
    return true;
  }
  posted_bytes_ += event->size();
  server_.post([this, id = source.id, event] { distribute(id, event); });
  return true;
}

void stream_hub::distribute(const std::string& source_id, const event_ptr& event) {
  posted_bytes_ -= event->size();
  if (*live_bytes_ > live_bytes_max)
    for (const auto& [id, listeners] : audiences_)
      for (auto* client : listeners.clients) client->drop_backlog();
  if (const auto found = audiences_.find(source_id); found != audiences_.end())
    for (auto* client : found->second.clients) client->push(event);
}

}  // namespace bulwark::fronts
