// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace bulwark::crashes {

/// Reads what the crash handler has written. The record may be incomplete or corrupt.
class crash_record {
 public:
  explicit crash_record(int descriptor);

  /// Returns text such as "SIGSEGV (Segmentation fault) at address 0x0", or an empty string without a crash.
  [[nodiscard]] std::string cause() const;
  /// Returns the actor, the message type, the trace ID and the stack, as text that continues a sentence.
  [[nodiscard]] std::string circumstances() const;

  [[nodiscard]] std::optional<std::string> value_of(std::string_view key) const;

 private:
  [[nodiscard]] std::vector<std::string_view> values_of(std::string_view key) const;

  std::string text_;
};

/// Returns text such as "SIGKILL (Killed)".
[[nodiscard]] std::string signal_text(int signal);

}  // namespace bulwark::crashes
