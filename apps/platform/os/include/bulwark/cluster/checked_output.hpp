// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <string>

namespace bulwark::cluster {

/// Replaces the buffer of std::cout with one that records write errors, because a program whose output was
/// lost must not report success. Only one instance may exist at a time.
class checked_output {
 public:
  checked_output();
  ~checked_output();
  checked_output(const checked_output&) = delete;
  checked_output& operator=(const checked_output&) = delete;

  /// Flushes the output and returns why some of it was lost, such as "No space left on device". The result is
  /// empty if everything was written, or if the reader closed the pipe, as in `bulwark logs
  /// head`.
  std::string finish();

 private:
  class buffer;
  std::unique_ptr<buffer> buffer_;
};

/// Does the same as checked_output::finish() for output written with C stdio.
std::string finish_stdio();

}  // namespace bulwark::cluster
