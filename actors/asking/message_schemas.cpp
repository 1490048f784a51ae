// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/message_schemas.hpp"

#include <map>
#include <mutex>
#include <shared_mutex>

#include "bulwark/actors/compact_messages.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/known_schemas.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "encoded_value.hpp"
#include "runtime/elements.hpp"
#include "runtime/message_types.hpp"

namespace bulwark {
namespace {

/// Entries are never changed or removed, so they can be used without the lock.
struct codec_registry {
  using entry = std::pair<const std::string, detail::message_codec>;

  template <class Predicate>
  const entry* find(Predicate is_wanted) {
    const std::shared_lock guard{mutex};
    const auto found = std::ranges::find_if(by_type, is_wanted);
    return found == by_type.end() ? nullptr : &*found;
  }

  std::shared_mutex mutex;
  std::map<std::string, detail::message_codec> by_type;
};

/// It is never destroyed, because threads may still send while the process exits.
codec_registry& codecs() {
  static auto& registry = *new codec_registry;
  return registry;
}

std::string portable_type_name(std::string name) {
  if (is_simulated()) return simulated_process::current->portable_type_name(std::move(name));
  return name;
}

bool has_portable_name(const std::string& type, const std::string& name) {
  if (is_simulated()) return portable_type_name(type) == name;
  return type == name;
}

/// The result is never 0.
std::uint64_t number_of_type(const std::string& type) { return stable_hash_of(portable_type_name(type)) | 1; }

caf::message encode_value(caf::actor_system& system, const caf::message& content, std::size_t index) {
  const auto* found = codecs().find([&](const auto& entry) { return entry.second.matches(content, index); });
  if (!found) return value_at(content, index);
  const auto& [type, codec] = *found;
  encoded_value value{portable_type_name(type), codec.schema()->schema()};
  detail::form_writer out{value.bytes, &system, attach_schemas};
  if (!codec.write(out, content, index)) throw schema_error{"a " + type + " cannot be encoded"};
  return caf::make_message(std::move(value));
}

caf::message decode_value(caf::actor_system& system, const caf::message& content, std::size_t index) {
  if (!content.match_element<encoded_value>(index)) return value_at(content, index);
  const auto& value = content.get_as<encoded_value>(index);
  const auto* found =
      codecs().find([&](const auto& entry) { return has_portable_name(entry.first, value.type); });
  if (!found)
    throw schema_error{"the message type " + value.type + " is unknown to the release that received it"};
  const auto& own = *found->second.schema();
  form_ptr written;
  if (value.schema != own.schema()) {
    written = learn_schema(value.schema);
    require_compatible(written, own);
  }
  detail::form_reader in{value.bytes, &system, resolve_schemas};
  auto decoded = found->second.read(in, written ? &written->root() : nullptr);
  if (decoded.empty() || !in.is_over())
    throw schema_error{"a " + value.type + " of another release cannot be decoded: " + in.problem()};
  return decoded;
}

using value_converter = caf::message (*)(caf::actor_system&, const caf::message&, std::size_t);

// NOLINTNEXTLINE(misc-no-recursion): as deep as the message
caf::message convert_values(caf::actor_system& system, const caf::message& content, value_converter convert) {
  caf::message result;
  for (std::size_t index = 0; index < content.size(); ++index) {
    caf::message value;
    if (content.match_element<caf::error>(index) && content.get_as<caf::error>(index)) {
      auto error = content.get_as<caf::error>(index);
      // CAF 1 has no other way to replace the context of an error whose category is only known at run time.
      detail::unlocked(error.context()) = convert_values(system, error.context(), convert);
      value = caf::make_message(std::move(error));
    } else {
      value = convert(system, content, index);
    }
    result = index == 0 ? value : caf::message::concat(result, value);
  }
  return result;
}

}  // namespace

void detail::add_message_codec(std::string_view type, const message_codec& codec) {
#if CAF_MAJOR_VERSION >= 1
  if (codec.schema()->schema().contains(short_name_of_type<custom_caf_encoding>())) return;
#endif
  const std::lock_guard guard{codecs().mutex};
  codecs().by_type.emplace(type, codec);
}

std::uint64_t message_schemas_fingerprint() {
  std::string summary;
  const std::shared_lock guard{codecs().mutex};
  for (const auto& [type, codec] : codecs().by_type) {
    // Simulated nodes share the library, and their trace must not depend on which parts of it the linker
    // kept.
    if (is_simulated() && type.starts_with("bulwark::")) continue;
    summary += portable_type_name(type) + ' ' + std::to_string(codec.schema()->fingerprint());
  }
  return stable_hash_of(summary) | 1;
}

caf::message attach_schemas(caf::actor_system& system, const caf::message& content) {
  return convert_values(system, content, encode_value);
}

caf::message resolve_schemas(caf::actor_system& system, const caf::message& content) {
  return convert_values(system, content, decode_value);
}

const compact_messages::known_type& compact_messages::type_of(const caf::message& content) {
  static const known_type several_values{};
  if (content.size() != 1) return several_values;
  const auto type = type_at(content, 0);
  if (const auto known = std::ranges::find(written_, type, &known_type::type); known != written_.end())
    return *known;
  const auto* found = codecs().find([&](const auto& entry) { return entry.second.matches(content, 0); });
  return written_.emplace_back(found ? known_type{type, number_of_type(found->first), &found->second}
                                     : known_type{type, 0, nullptr});
}

const detail::message_codec* compact_messages::codec_of(std::uint64_t number) {
  if (const auto known = std::ranges::find(read_, number, &known_type::number); known != read_.end())
    return known->codec;
  const auto* found = codecs().find([&](const auto& entry) { return number_of_type(entry.first) == number; });
  return found ? read_.emplace_back(known_type{{}, number, &found->second}).codec : nullptr;
}

caf::error compact_messages::append(std::string& out, const caf::message& content) {
  const auto& known = type_of(content);
  std::string encoded, unregistered;
  bool is_written = true;
  if (known.codec) {
    detail::form_writer writer{encoded, &system_};
    is_written = known.codec->write(writer, content, 0);
  } else if (!content.empty()) {
    unregistered = find_unregistered(system_, content);
    is_written = unregistered.empty() && detail::append_by_caf(&system_, encoded, detail::unlocked(content));
  }
  if (is_written) {
    wire_writer{out}.write(known.number, encoded);
    return {};
  }
  auto problem =
      unregistered_error(unregistered.empty() ? "a value in " + types_text(content) : unregistered);
  complain(error_text(problem), "a message to another node was not sent: " + error_text(problem));
  return problem;
}

std::optional<caf::message> compact_messages::take(wire_reader& in) {
  std::uint64_t number = 0;
  std::string_view encoded;
  if (!in.read(number, encoded)) return std::nullopt;
  caf::message content;
  if (number == 0)
    return encoded.empty() || detail::take_by_caf(&system_, encoded, content) ? std::optional{content}
                                                                              : std::nullopt;
  detail::form_reader reader{encoded, &system_};
  if (const auto* codec = codec_of(number)) content = codec->read(reader, nullptr);
  return !content.empty() && reader.is_over() ? std::optional{content} : std::nullopt;
}

std::string message_type_names(const caf::message& content) {
  return portable_type_name(types_text(content));
}

}  // namespace bulwark
