// SPDX-License-Identifier: BSD-3-Clause
#include "message_types.hpp"

#include <caf/all.hpp>
#include <cstddef>

#include "bulwark/actors/process_messages.hpp"
#include "elements.hpp"

namespace bulwark {

std::string types_text(const message_content& content) {
  if (content.empty()) return "a message without content, or of a type that is not registered here";
  std::string text;
  for (std::size_t index = 0; index < content.size(); ++index) {
    if (index > 0) text += ", ";
    text += part_type_text(type_at(content, index));
  }
  return text;
}

// NOLINTNEXTLINE(misc-no-recursion)
std::string find_unregistered(const caf::actor_system& system, const message_content& content) {
  std::string found;
  for (std::size_t index = 0; index < content.size() && found.empty(); ++index) {
    if (content.match_element<caf::message>(index))
      found = find_unregistered(system, content.get_as<caf::message>(index));
    else if (content.match_element<caf::error>(index) && content.get_as<caf::error>(index))
      found = find_unregistered(system, content.get_as<caf::error>(index).context());
    else if (!can_travel(system, type_at(content, index)))
      found = part_type_text(type_at(content, index));
  }
  return found;
}

caf::error detail::append_message(caf::actor_system& system, std::string& out, caf::message content) {
  const auto type = find_unregistered(system, content);
  if (type.empty() && append_by_caf(&system, out, content)) return {};
  return caf::make_error(caf::sec::unknown_type,
                         (type.empty() ? types_text(content) : type) +
                             " cannot be sent to another process; name it in BULWARK_MESSAGES");
}

caf::error unregistered_error(const std::string& type) {
  return caf::make_error(caf::sec::unknown_type,
                         "no other node understands " + type +
                             ": name it in BULWARK_MESSAGES, or add CAF_ADD_TYPE_ID(…, (" + type +
                             ")) to a type id block, and that block to the messages of all nodes (in "
                             "`configure` of a program)");
}

}  // namespace bulwark
