// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "host_context.hpp"

namespace bulwark::consensus::keys {

class wakeup_slot {
  friend class key_wakeups;
  std::optional<std::multimap<instant, key_activation*>::iterator> entry_;
};

/// Owns the times at which keys have work although no message arrives. A key has at most one such time, so
/// when it wakes, each part must ask again for the time that it needs.
class key_wakeups {
 public:
  /// The key wakes at this time or earlier. instant::max() asks for nothing.
  void wake_by(key_activation& activation, instant time);
  /// This must be called before the key is removed.
  void cancel(key_activation& activation);
  [[nodiscard]] std::vector<key_activation*> take_due(instant now);

 private:
  std::multimap<instant, key_activation*> schedule_;
};

}  // namespace bulwark::consensus::keys
