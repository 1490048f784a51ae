// SPDX-License-Identifier: BSD-3-Clause
#pragma once

namespace bulwark::detail {

/// Tracks the nesting depth while CAF deserializes an object.
class object_being_read {
 public:
  object_being_read() : is_outermost_{depth++ == 0} {}
  ~object_being_read() { --depth; }
  object_being_read(const object_being_read&) = delete;
  object_being_read& operator=(const object_being_read&) = delete;

  /// Only the outermost object may lack fields, because its end is the end of the message.
  [[nodiscard]] bool is_outermost() const { return is_outermost_; }

 private:
  static inline constinit thread_local unsigned depth = 0;

  bool is_outermost_;
};

}  // namespace bulwark::detail
