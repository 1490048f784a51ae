// SPDX-License-Identifier: BSD-3-Clause
// MONITOR shows the commands that the clients of this node send.
#include "monitor.hpp"

#include "local_call.hpp"
#include "src/commands/rows.hpp"

namespace bulwark::kv {

namespace {

/// Quotes the word in the syntax that redis-cli reads.
void append_quoted(std::string& line, std::string_view word) {
  constexpr std::string_view escaped = "\\\"\n\r\t\a\b", letters = "\\\"nrtab", digits = "0123456789abcdef";
  line += " \"";
  for (const char character : word) {
    const auto byte = static_cast<unsigned char>(character);
    if (const auto at = escaped.find(character); at != std::string_view::npos)
      line += {'\\', letters[at]};
    else if (byte < ' ' || byte > '~')
      line += {'\\', 'x', digits[byte >> 4], digits[byte & 15]};
    else
      line += character;
  }
  line += '"';
}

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
  auto line = "[0 " + from.address + ']';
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
