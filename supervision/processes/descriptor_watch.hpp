// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>

namespace bulwark::child_processes {

/// Lets an idle actor wait for a descriptor without a thread of its own. All watches share one thread.
class descriptor_watch {
 public:
  /// The callback must be quick. It never runs after the destructor has returned. Throws std::system_error.
  descriptor_watch(int descriptor, std::function<void()> on_readable);
  descriptor_watch(const descriptor_watch&) = delete;
  descriptor_watch& operator=(const descriptor_watch&) = delete;
  ~descriptor_watch();

  /// An armed watch calls back once. A spurious call is possible.
  void set_armed(bool is_armed) const;

 private:
  const int descriptor_;
};

}  // namespace bulwark::child_processes
