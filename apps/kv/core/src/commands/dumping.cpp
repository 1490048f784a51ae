// SPDX-License-Identifier: BSD-3-Clause
// What `redis-cli --rdb` says. The client's node fetches the file from the leader: conversation_dump.cpp.
#include "execution.hpp"
#include "rows.hpp"
#include "src/local/local_call.hpp"
#include "src/state/dumps.hpp"

namespace bulwark::kv {

namespace {

constexpr std::size_t dump_piece_bytes = 128u << 10;
constexpr std::string_view takes_no_replicas =
    "ERR no Redis can replicate a node; `redis-cli --rdb FILE` fetches all keys and functions once";

/// Gets the name of a dump, and how many of its bytes have come. Null behind the last piece.
void give_piece_of_dump(execution& run, arguments_view arguments, reply_builder& reply) {
  if (const auto objection = run.objection_to(*find_command("sync"), {}); !objection.empty())
    return reply.error(objection);
  const auto name = arguments[0];
  const auto given = to_integer(arguments[1]);
  if (!run.fetched || !given) return reply.error(syntax_error);
  auto* it = *given == 0 ? run.fetched->begin(name, run.state, run.asked)
                         : run.fetched->go_on(name, static_cast<std::uint64_t>(*given), run.asked);
  if (!it)
    return reply.error(*given == 0 ? "BUSY Too many dumps are being fetched; nothing was done"
                                   : "TRYAGAIN The leader does not know that dump");
  if (const auto piece = it->next(dump_piece_bytes)) return reply.bulk(*piece);
  run.fetched->end(name);
  reply.null();
}

void configure_replica(local_call& call, arguments_view pairs, reply_builder& reply) {
  if (pairs.size() % 2 != 0) return reply.error(syntax_error);
  for (; !pairs.empty(); pairs = pairs.subspan(2)) {
    if (equal_ignoring_case(pairs[0], "rdb-only"))
      call.client.wants_dump = pairs[1] == "1";
    else if (!equal_ignoring_case(pairs[0], "capa"))
      return reply.error(takes_no_replicas);
  }
  reply.status("OK");
}

void refuse_replica(local_call&, arguments_view, reply_builder& reply) { reply.error(takes_no_replicas); }

}  // namespace

command_rows dump_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"piece",    id::piece, read,  3,  0, 0, 0, false, true,  "Returns the next bytes of a dump", extended | hidden | for_anybody, give_piece_of_dump},
      {"replconf", other,     local, -1, 0, 0, 0, false, false, "With RDB-ONLY 1, prepares for SYNC", admin | dangerous, nullptr, configure_replica},
      {"sync",     id::sync,  local, 1,  0, 0, 0, false, false, "Sends all keys and functions as a file of Redis", admin | dangerous | shows_all, nullptr, refuse_replica},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
