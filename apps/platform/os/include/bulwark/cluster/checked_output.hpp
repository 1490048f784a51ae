// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <string>

namespace bulwark::cluster {

/// Has std::cout write to standard output by itself for as long as this lives, and keeps what went wrong: a
/// program whose output was lost must not say that all is well. One per process at a time.
class checked_output {
 public:
  checked_output();
  ~checked_output();
  checked_output(const checked_output&) = delete;
  checked_output& operator=(const checked_output&) = delete;

  /// Writes what is left. Why some of the output was lost, as in "No space left on device"; empty if all was
  /// written, or if its reader has gone away, as that of `bulwark logs | head` does.
  std::string finish();

 private:
  class buffer;
  std::unique_ptr<buffer> buffer_;
};

/// The same for what a command has written with the functions of C.
std::string finish_stdio();

}  // namespace bulwark::cluster
