// SPDX-License-Identifier: BSD-3-Clause
#pragma once

namespace bulwark::detail {

/// While an object is read by CAF; others may be read within it.
class object_being_read {
 public:
  object_being_read() : is_outermost_{open_here++ == 0} {}
  ~object_being_read() { --open_here; }
  object_being_read(const object_being_read&) = delete;
  object_being_read& operator=(const object_being_read&) = delete;

  /// Only such a one may lack fields: it ends with the message.
  [[nodiscard]] bool is_outermost() const { return is_outermost_; }

 private:
  static inline constinit thread_local unsigned open_here = 0;

  bool is_outermost_;
};

}  // namespace bulwark::detail
