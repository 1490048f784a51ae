// SPDX-License-Identifier: BSD-3-Clause
#include "databases.hpp"

#include "execution.hpp"
#include "rows.hpp"

// These commands move keys between databases.
namespace bulwark::kv {

namespace {

void move_key(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto target = database_in(run, integer_in(arguments[1]));
  if (target == run.database) fail(same_objects);
  const auto key = arguments[0];
  const auto* found = run.look(key);
  {
    const database_scope scope{run, target};
    if (!found || run.look(key)) return reply.integer(0);
    copy_value(run, *found, key);
  }
  run.keys().erase(key);
  run.notify('g', "move_from", key);
  const database_scope scope{run, target};
  run.notify('g', "move_to", key);
  reply.integer(1);
}

void swap_databases(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto first_number = integer_in(arguments[0], "ERR invalid first DB index");
  const auto second = database_in(run, integer_in(arguments[1], "ERR invalid second DB index"));
  const auto first = database_in(run, first_number);
  if (first != second) run.changes->writable_database(first).swap(run.changes->writable_database(second));
  run.ready.includes_all = true;
  reply.status("OK");
}

}  // namespace

std::uint8_t database_in(const execution& run, std::int64_t number) {
  if (number < 0 || number >= database_count || (number != 0 && !run.enable_types())) fail(no_such_database);
  return static_cast<std::uint8_t>(number);
}

void copy_value(execution& run, const record& source, std::string_view key) {
  if (!source.elements()) return run.keys().put(key, source.value(), source.deadline());
  run.keys().put_collection(key, source.kind(), *source.elements(), source.deadline());
  run.wake_waiters(key);
}

command_rows database_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"move",   id{223}, write, 3, 1, 1, 1, false, false, "Moves a key to another database", v3 | on_keys | fast, move_key, nullptr, "RW access update"},
    {"swapdb", id{224}, write, 3, 0, 0, 0, false, false, "Exchanges the keys of two databases", v3 | on_keys | fast | dangerous, swap_databases},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
