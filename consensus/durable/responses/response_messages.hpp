// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

/// Defines the records, commands and queries of stored_responses. They are stored in logs and snapshots, so
/// fields may only be appended.
namespace bulwark::consensus::responses {

enum class key_verdict : std::uint8_t {
  none,       ///< The attempt and the status say what to do.
  run_again,  ///< An earlier attempt has no answer, and its session makes another one safe.
  other_route,
  no_room,
  look_first,  ///< The key may be on disk. Send find_response, and then the command again.
};

/// Records a request with an idempotency key, and its response. The status is 0 until there is a response.
struct given_answer {
  std::uint64_t attempt = 0;  ///< The node that executes the request picks this random ID.
  std::uint32_t status = 0;
  std::string body{};
  std::uint64_t place = 0;  ///< Orders the entries by arrival.

  // Version 2
  std::uint64_t route = 0;
  std::int64_t expires_ms = 0;
  key_verdict verdict = key_verdict::none;
  std::uint64_t table_bytes = 0;  ///< This field is set only in a reply.
  // Version 3
  std::vector<std::pair<std::string, std::string>> headers{};
  // Version 4
  std::uint64_t position = 0;  ///< See response_archive.

  [[nodiscard]] std::size_t size() const noexcept {
    auto bytes = body.size();
    for (const auto& [name, value] : headers) bytes += 64 + name.size() + value.size();
    return bytes;
  }
};

/// Claims a key for an attempt. The reply is the key's entry, which names another attempt if that came first.
struct begin_once {
  using answer = given_answer;
  static constexpr bool is_new_work = true;
  std::string key{};
  std::uint64_t attempt = 0;

  // Version 2. These fields are dropped until all members know them.
  std::string id{};  ///< Unlike `key`, it is the same for all routes of a receiver.
  std::uint64_t route = 0;
  bool uses_session = false;
  std::int64_t retention_ms = 0;
  std::uint64_t bytes_max = 0;
  std::int64_t now_ms = 0;

  // Version 4
  std::uint64_t table = 0;  ///< The first random number here lets responses go to disk.
  std::uint64_t seen = 0;   ///< The position in the reply to find_response, or 0.
};

/// Stores the response of an attempt. Status 0 means that nothing was executed, and releases the key.
struct end_once {
  using answer = bool;
  std::string key{};
  given_answer with{};
  std::string id{};  ///< Version 2
};

/// Looks for a key's response in memory and on disk. Without one, the reply has the status 0 and the table's
/// position. It came with version 4.
struct find_response {
  using answer = given_answer;
  std::string id{};
  std::int64_t now_ms = 0;
};

}  // namespace bulwark::consensus::responses
