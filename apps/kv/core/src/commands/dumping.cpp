// SPDX-License-Identifier: BSD-3-Clause
// These commands serve `redis-cli --rdb`. The client's node fetches the file from the leader; see
// conversation_dump.cpp.
#include "execution.hpp"
#include "rows.hpp"
#include "src/local/local_call.hpp"
#include "src/state/dumps.hpp"

namespace bulwark::kv {

namespace {

constexpr std::size_t dump_piece_bytes = 128u << 10;
constexpr std::string_view replication_unsupported =
    "ERR Redis cannot replicate from a node; `redis-cli --rdb FILE` fetches all keys and functions once";

/// The arguments are the name of a dump and the number of bytes received so far. The reply is null after the
/// last piece.
void next_dump_piece(execution& run, arguments_view arguments, reply_builder& reply) {
  if (const auto error = run.objection_to(*find_command("sync"), {}); !error.empty())
    return reply.error(error);
  const auto name = arguments[0];
  const auto offset = to_integer(arguments[1]);
  if (!run.open_dumps || !offset) return reply.error(syntax_error);
  auto* transfer = *offset == 0
                       ? run.open_dumps->begin(name, run.state, run.asked)
                       : run.open_dumps->resume_at(name, static_cast<std::uint64_t>(*offset), run.asked);
  if (!transfer)
    return reply.error(*offset == 0 ? "BUSY Too many dumps are being fetched; nothing was done"
                                    : "TRYAGAIN The leader does not know that dump");
  if (const auto piece = transfer->next(dump_piece_bytes)) return reply.bulk(*piece);
  run.open_dumps->end(name);
  reply.null();
}

void configure_replica(local_call& call, arguments_view pairs, reply_builder& reply) {
  if (pairs.size() % 2 != 0) return reply.error(syntax_error);
  for (; !pairs.empty(); pairs = pairs.subspan(2)) {
    if (equal_ignoring_case(pairs[0], "rdb-only"))
      call.client.wants_dump = pairs[1] == "1";
    else if (!equal_ignoring_case(pairs[0], "capa"))
      return reply.error(replication_unsupported);
  }
  reply.status("OK");
}

void refuse_replica(local_call&, arguments_view, reply_builder& reply) {
  reply.error(replication_unsupported);
}

}  // namespace

command_rows dump_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"piece",    id::piece, read,  3,  0, 0, 0, false, true,  "Returns the next bytes of a dump", extended | hidden | for_anybody, next_dump_piece},
      {"replconf", other,     local, -1, 0, 0, 0, false, false, "With RDB-ONLY 1, prepares for SYNC", admin | dangerous, nullptr, configure_replica},
      {"sync",     id::sync,  local, 1,  0, 0, 0, false, false, "Sends all keys and functions as an RDB file", admin | dangerous | shows_all, nullptr, refuse_replica},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
