// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace bulwark::fuzz {

/// Something that takes bytes nobody vouches for. It must never crash, and aborts if what it understood does
/// not come out the same when written and read again.
struct target {
  std::string_view name;
  void (*run)(std::string_view bytes);
  /// Good input, from which a search begins.
  std::vector<std::string> (*examples)();
  int quick_rounds = 4000;  ///< fuzz_test tries this many changed examples.
};

/// Aborts unless the condition holds.
void expect(bool holds, const char* what);

/// All of them: packets of peers, records and segments of a log, snapshots, sessions, commands of clients,
/// and what members say to each other.
const std::vector<target>& all_targets();

// all_targets() includes the following ones unless only the cores are built.

/// Returns the HTTP and line frontends, which are used through their sockets.
std::vector<target> frontend_targets();
/// Returns the store's commands on data types, its scripts, and its import of RDB files.
std::vector<target> store_targets();
/// Returns the parsers of tokens, password hashes, cron expressions, uploads, URLs and gzip data.
std::vector<target> text_targets();

}  // namespace bulwark::fuzz
