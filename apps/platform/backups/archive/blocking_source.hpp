// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <stdexcept>

#include "backup/archive_source.hpp"

namespace bulwark::backups {

/// Says that the cluster cannot provide its data at the moment.
struct source_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Lets a thread that is not an actor use an archive_source, so that it can also wait for an archive.
struct blocking_source {
  using task = std::function<later<done>(const consensus::archive_source&)>;

  /// Runs a task in an actor of the root's leader, and waits for it. It throws source_error.
  std::function<void(const task&)> run;
  std::function<instant()> now;

  /// `read` gets the archive_source, and returns a later<>.
  template <class Read>
  [[nodiscard]] auto await(Read read) const {
    using value = typename std::invoke_result_t<Read, const consensus::archive_source&>::value_type;
    const auto result = std::make_shared<value>();
    run([read, result](const consensus::archive_source& source) {
      return read(source).then([result](value found) { *result = std::move(found); });
    });
    return std::move(*result);
  }
};

}  // namespace bulwark::backups
