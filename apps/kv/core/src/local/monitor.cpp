// SPDX-License-Identifier: BSD-3-Clause
// MONITOR shows the commands that the clients of this node send.
#include "monitor.hpp"

#include "local_call.hpp"
#include "src/commands/rows.hpp"
#include "src/words.hpp"

namespace bulwark::kv {

namespace {

void begin_monitoring(local_call& call, arguments_view, reply_builder& reply) {
  call.client.monitors = true;
  call.server.update(call.client);
  reply.status("OK");
}

}  // namespace

/// Passwords may appear in admin commands, in logins and in misspelt forms of both, so those are omitted or
/// redacted.
std::string monitor_line(const client_record& from, const command_spec& spec, arguments_view words) {
  if (spec.has(trait::admin | trait::container)) return {};
  auto shown = words.size();
  if (spec.id == command_id::auth) shown = 1;
  if (spec.id == command_id::hello) shown = 2;
  auto line = '[' + std::to_string(from.database) + ' ' + from.address + ']';
  for (std::size_t at = 0; at < words.size(); ++at)
    append_quoted(line, at < shown ? words[at] : "(redacted)");
  return line;
}

command_rows monitor_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"monitor", other, local, 1, 0, 0, 0, false, false, "Streams the commands that this node receives", admin | dangerous | shows_all, nullptr, begin_monitoring},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
