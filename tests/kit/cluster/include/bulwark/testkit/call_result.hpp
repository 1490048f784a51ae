// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/error.hpp>
#include <cstdint>
#include <memory>
#include <optional>

namespace bulwark::testkit {

/// The part of a call's result that does not depend on the type of the answer.
struct call_record {
  std::optional<caf::error> error{};
  /// These number the starts and ends of all calls of a cluster in the order in which they happened.
  std::uint64_t started = 0;
  std::uint64_t finished = 0;

  [[nodiscard]] bool pending() const { return finished == 0; }
};

template <class T>
struct call_result : call_record {
  std::optional<T> value{};
};

/// Refers to a call that runs in the background. Its result is filled in when it completes.
template <class T>
using call_handle = std::shared_ptr<const call_result<T>>;

}  // namespace bulwark::testkit
