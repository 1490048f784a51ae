// SPDX-License-Identifier: BSD-3-Clause
#include "table_reads.hpp"

#include <algorithm>
#include <bit>
#include <charconv>

#include "bulwark/actors/byte_string.hpp"
#include "bulwark/actors/core/plain_bytes.hpp"
#include "bulwark/actors/core/stable_hash.hpp"

namespace bulwark::consensus::keys {

namespace {

later<key_data::element_page> await_attempt(const caf::actor& table, const key_data::read_elements& query,
                                            std::uint64_t attempt, std::uint32_t waits) {
  const auto settle = [=](key_data::element_page page) -> later<key_data::element_page> {
    learn_schemas(page.schemas);
    // A later attempt was not acknowledged before the read began.
    if (page.prepared_attempt == 0 || (waits > 0 && page.prepared_attempt != attempt)) return page;
    return wait_for_transaction(waits).then(
        [=, awaited = page.prepared_attempt] { return await_attempt(table, query, awaited, waits + 1); });
  };
  return read_table(table, query).then(settle).reads_only();
}

}  // namespace

later<done> wait_for_transaction(std::uint32_t earlier_waits) {
  const auto explain = [](const caf::error&) {
    return caf::make_error(
        service_error::not_handled,
        std::string{"a key of this page still waits for the decision of a transaction; see `transactions`"});
  };
  return wait_for(std::chrono::milliseconds{1 << std::min(earlier_waits, 8U)})
      .otherwise(explain)
      .reads_only();
}

later<done> wait_for_build(const std::string& subject, migration::shard_mask unbuilt,
                           std::uint32_t earlier_waits) {
  constexpr std::uint32_t waits_max = 10;
  const auto incomplete = caf::make_error(
      service_error::not_handled, subject + " is not ready: " + std::to_string(std::popcount(~unbuilt)) +
                                      " of 64 shards are done; see `keys indexes`");
  if (earlier_waits >= waits_max) return incomplete;
  return wait_for(std::chrono::milliseconds{10 << std::min(earlier_waits, 5U)})
      .otherwise([incomplete](const caf::error&) { return caf::error{incomplete}; })
      .reads_only();
}

later<key_data::element_page> read_settled_elements(const caf::actor& table, key_data::read_elements query) {
  if (query.key.empty() || query.key.size() > key_bytes_max)
    return caf::make_error(caf::sec::invalid_argument,
                           "the key has " + std::to_string(query.key.size()) + " bytes; expected 1 to 255");
  query.shards = migration::mask_of(shard_of(query.key));
  return await_attempt(table, query, 0, 0).within(table_read_timeout).reads_only();
}

void require_page_size(std::uint32_t limit) {
  if (limit == 0 || limit > key_data::page_size_max)
    throw std::invalid_argument{"the limit is " + std::to_string(limit) + "; expected 1 to 1000"};
}

namespace {

constexpr std::size_t cursor_checksum_bytes = 4;

std::string with_checksum(std::string bytes) {
  plain_bytes::put(bytes, static_cast<std::uint32_t>(stable_hash_of(bytes)));
  return bytes;
}

}  // namespace

std::string encode_cursor(const std::string& bytes) {
  auto cursor = std::get<std::string>(as_json(byte_string{with_checksum(bytes)}).is);
  std::ranges::replace(cursor, '+', '-');
  std::ranges::replace(cursor, '/', '_');
  std::erase(cursor, '=');
  return cursor;
}

std::string decode_cursor(const std::string& cursor) try {
  constexpr std::size_t cursor_bytes_max = 64u << 10;
  if (cursor.size() > cursor_bytes_max) throw json_mismatch{"it is too long"};
  const auto checked = from_json<byte_string>({cursor}).bytes;
  auto bytes = checked.substr(0, checked.size() - std::min(checked.size(), cursor_checksum_bytes));
  if (with_checksum(bytes) != checked) throw json_mismatch{"it is incomplete"};
  return bytes;
} catch (const json_mismatch&) {
  throw std::invalid_argument{"the cursor is invalid; expected the `next` of the previous page"};
}

std::string cursor_after(const std::string& key) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string cursor;
  for (const unsigned char byte : key) {
    if (byte >= ' ' && byte <= '~' && byte != '%') {
      cursor += static_cast<char>(byte);
    } else {
      cursor += {'%', digits[byte >> 4], digits[byte & 15]};
    }
  }
  return cursor;
}

std::string key_in_cursor(std::string_view cursor) {
  std::string key;
  while (!cursor.empty()) {
    unsigned char byte = 0;
    const bool is_escape =
        cursor.size() >= 3 && cursor.front() == '%' &&
        std::from_chars(cursor.data() + 1, cursor.data() + 3, byte, 16).ptr == cursor.data() + 3;
    key += is_escape ? static_cast<char>(byte) : cursor.front();
    cursor.remove_prefix(is_escape ? 3 : 1);
  }
  return key;
}

}  // namespace bulwark::consensus::keys
