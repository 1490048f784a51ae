// SPDX-License-Identifier: BSD-3-Clause
#include "load_queue.hpp"

#include <algorithm>

#include "key_activation.hpp"

namespace bulwark::consensus::keys {

void load_queue::fill(exchange& command, std::size_t bytes_max) const {
  constexpr std::size_t loads_max = 4096;
  const auto loads = std::min({waiting_.size(), loads_max, 1 + bytes_max / (record_bytes_ + 1)});
  for (std::size_t index = 0; index < loads; ++index) command.loads.push_back(waiting_[index]->key());
}

std::vector<key_activation*> load_queue::settle(view& reply) {
  std::vector<key_activation*> loaded;
  std::size_t bytes = 0;
  for (auto& stored : reply.loaded) {
    bytes += stored.size();
    loaded.emplace_back(waiting_.front())->record.load(std::move(stored));
    waiting_.pop_front();
  }
  if (!loaded.empty()) record_bytes_ = bytes / loaded.size();
  return loaded;
}

}  // namespace bulwark::consensus::keys
