// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/parts/http_routes.hpp"

/// A handler answers with one of these, so that a large body passes through the frontend in pieces. Their
/// functions run in the frontend's actor, one at a time.
namespace bulwark::fronts {

struct body_source {
  std::uint64_t size = 0;
  /// Yields at least one byte from this offset on, which is below `size`.
  std::function<later<std::string>(std::uint64_t offset)> read;
};

struct body_sink {
  std::function<later<done>(std::string piece)> write;
  /// Takes the last piece, and yields the real response.
  std::function<later<http_answer>(std::string piece)> finish;
  /// This is called if the body does not arrive or cannot be written.
  std::function<later<done>()> abandon;
};

/// Completes such an answer in memory, for a frontend without sockets.
later<http_answer> complete_in_memory(http_answer answer, const std::string& request_body);

}  // namespace bulwark::fronts
