// SPDX-License-Identifier: BSD-3-Clause
#include "eviction.hpp"
#include "execution.hpp"
#include "rows.hpp"
#include "src/rdb/value_reader.hpp"
#include "src/rdb/value_writer.hpp"
#include "src/state/saved_entry.hpp"
#include "time_to_live.hpp"

// DUMP and RESTORE exchange single values with Redis, whose MIGRATE sends RESTORE.
namespace bulwark::kv {

namespace {

constexpr std::size_t payload_checksum_bytes = 8;
constexpr std::size_t payload_footer_bytes = 2 + payload_checksum_bytes;
/// A payload is compressed, and the entries of a stream share their field names.
constexpr std::size_t restored_bytes_max = 128u << 20;
/// Each item of a packed block takes many times its size while the block is read.
constexpr std::size_t restored_block_bytes_max = 5u << 20;

void dump_value(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto* found = run.read(arguments[0]);
  if (!found) return reply.null();
  rdb::value_writer writer{copy_of(*found)};
  std::string payload(1, static_cast<char>(writer.type()));
  run.traverse(std::min<std::size_t>(found->value_bytes(), run.limits.reply_bytes_max) / 40);
  while (writer.append_next(payload)) run.require_reply_room(reply, payload.size());
  wire_writer{payload}.put(rdb::written_version);
  wire_writer{payload}.put(rdb::checksum(payload));
  run.emit(reply, payload);
}

/// Returns nullopt if the version is too new.
std::optional<rdb::dialect> dialect_of_payload(const execution& run, std::uint16_t version) {
  if (run.header.is_bounded && version == rdb::valkey_9_version) return rdb::dialect::valkey;
  if (run.header.is_bounded && version <= rdb::redis_8_version) return rdb::dialect::redis;
  if (version <= rdb::redis_7_version) return rdb::dialect::redis_7;
  return std::nullopt;
}

keyspace::entry value_of_payload(const execution& run, std::string_view payload) try {
  wire_reader footer{bytes_after(payload, payload.size() - payload_footer_bytes)};
  const auto source = dialect_of_payload(run, footer.take<std::uint16_t>());
  if (!source || !footer.good() ||
      footer.take<std::uint64_t>() !=
          rdb::checksum(payload.substr(0, payload.size() - payload_checksum_bytes)))
    fail("ERR DUMP payload version or checksum are wrong");
  rdb::input in{std::string{payload.substr(0, payload.size() - payload_footer_bytes)}};
  if (run.header.is_bounded) in.limit_expansion(restored_block_bytes_max);
  const auto type = in.byte();
  auto value = rdb::read_value(in, type, {run.limits.value_bytes_max, restored_bytes_max, *source});
  rdb::require(!value.elements || !value.elements->empty(), "the collection is empty");
  return value;
} catch (const rdb::format_error& error) {
  fail(std::string{"ERR Bad data format: "} + error.what());
}

void restore_value(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto key = arguments[0];
  bool replaces = false, is_absolute = false;
  for (option_reader options{arguments.subspan(3)}; !options.empty();) {
    if (options.accept("replace"))
      replaces = true;
    else if (options.accept("absttl"))
      is_absolute = true;
    else if (options.accept("idletime", 1) || options.accept("freq", 1))
      count_in(options.next());  // Neither is tracked.
    else
      fail(syntax_error);
  }
  if (!replaces && run.look(key)) fail("BUSYKEY Target key name already exists.");
  const auto time_to_live = integer_in(arguments[1]);
  if (time_to_live < 0) fail("ERR Invalid TTL value, must be >= 0");
  const auto value = value_of_payload(run, arguments[2]);
  const auto deadline =
      time_to_live == 0 ? 0 : read_deadline(run, arguments[1], {1, is_absolute}, true, "restore", reply);
  if (!deadline) return;
  reply.status("OK");
  if (time_to_live != 0 && *deadline <= run.now) {
    run.remove(key);
    return;
  }
  if (!admits_generated_bytes(run, value.elements ? value.elements->bytes() : value.value.size(),
                              run.stored_bytes(key)))
    fail(out_of_memory);
  if (value.elements)
    run.keys().put_collection(key, value.kind, *value.elements, *deadline);
  else
    run.keys().put(key, value.value, *deadline);
  run.wake_waiters(key);
  run.notify('g', "restore", key);
}

}  // namespace

command_rows serialized_value_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"dump",    id{225}, read,  2,  1, 1, 1, false, true, "Returns a value in the RDB format", v3 | on_keys, dump_value, nullptr, "RO access"},
    {"restore", id{226}, write, -4, 1, 1, 1, true, false, "Creates a key from the result of DUMP", v3 | on_keys | dangerous | lengthy, restore_value, nullptr, "OW update"},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
