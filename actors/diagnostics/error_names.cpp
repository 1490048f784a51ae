// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/error_names.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <iterator>
#include <map>
#include <mutex>
#include <string_view>

#include "runtime/error_words.hpp"

namespace bulwark {

namespace {

struct known_errors {
  std::mutex mutex;
  std::map<error_category, error_names> meanings;
};

/// The registry is never destroyed, because threads may still log while the process exits.
known_errors& error_registry() {
  static auto& registry = *new known_errors;
  return registry;
}

template <class Code>
struct code_meaning {
  Code code;
  std::string_view text;
};

/// Users of services encounter these codes. The others concern CAF's own files, sockets and streams.
constexpr code_meaning<caf::sec> system_meanings[] = {
    {caf::sec::unexpected_message, "the receiver does not understand this type of message"},
    {caf::sec::unexpected_response, "the answer does not have the type that the requester expects"},
    {caf::sec::request_receiver_down,
     "the receiver has exited or is unreachable; the request may or may not have been handled"},
    {caf::sec::request_timeout, "no answer came in time; the request may or may not have been handled"},
    {caf::sec::no_actor_published_at_port, "no actor is published on that port"},
    {caf::sec::disconnect_during_handshake, "the other side closed the connection at once"},
    {caf::sec::cannot_connect_to_node, "nothing answers at that address"},
    {caf::sec::cannot_open_port, "cannot listen on that port; it may be in use"},
    {caf::sec::invalid_argument, "an argument is invalid"},
    {caf::sec::unknown_type, "a type of message is not registered on both nodes"},
    {caf::sec::runtime_error, "the actor was terminated by an exception"},
    {caf::sec::remote_linking_failed, "the other node could not be reached to link to its actor"},
    {caf::sec::bad_function_call, "the called function does not exist"},
    {caf::sec::cannot_open_file, "a file could not be opened"},
    {caf::sec::connection_timeout, "the other node was silent for too long"},
};

constexpr code_meaning<caf::exit_reason> exit_meanings[] = {
    {caf::exit_reason::normal, "the actor finished normally"},
    {caf::exit_reason::unknown, "the actor exited before it was monitored"},
    {caf::exit_reason::out_of_workers, "the actor has no workers left"},
    {caf::exit_reason::user_shutdown, "the actor was asked to stop"},
    {caf::exit_reason::kill, "the actor was killed"},
    {caf::exit_reason::remote_link_unreachable, "the connection to its node was lost"},
    {caf::exit_reason::unreachable, "the actor was no longer referenced"},
};

template <class Code, std::size_t Count>
std::string find_meaning(const code_meaning<Code> (&table)[Count], std::uint8_t code) {
  const auto found = std::ranges::find(table, static_cast<Code>(code), &code_meaning<Code>::code);
  return found == std::end(table) ? std::string{} : std::string{found->text};
}

template <class Reason>
std::string meaning_of_exit(Reason code) {
  if constexpr (requires { Reason::unhandled_exception; })  // Not every version of CAF has this code.
    if (code == Reason::unhandled_exception) return "the actor was terminated by an exception";
  return find_meaning(exit_meanings, static_cast<std::uint8_t>(code));
}

}  // namespace

std::string meaning_of_code(error_category category, std::uint8_t code) {
  if (category == category_of<caf::sec>) return find_meaning(system_meanings, code);
  if (category == category_of<caf::exit_reason>) return meaning_of_exit(static_cast<caf::exit_reason>(code));
  error_names meanings = nullptr;
  {
    auto& registry = error_registry();
    const std::lock_guard guard{registry.mutex};
    if (const auto found = registry.meanings.find(category); found != registry.meanings.end())
      meanings = found->second;
  }
  return meanings ? meanings(code) : std::string{};
}

bool is_explained(error_category category) {
  if (category == category_of<caf::sec> || category == category_of<caf::exit_reason>) return true;
  auto& registry = error_registry();
  const std::lock_guard guard{registry.mutex};
  return registry.meanings.contains(category);
}

void explain_errors(error_category category, error_names meanings) {
  auto& registry = error_registry();
  const std::lock_guard guard{registry.mutex};
  registry.meanings[category] = meanings;
}

void describe_errors(caf::actor_system_config& config, error_category category, error_names names,
                     error_names meanings) {
  name_errors(category, names);
  explain_errors(category, meanings);
  render_by_sentence(config, category);
}

std::string error_sentence(const caf::error& reason) {
  if (!learnt_text_lacks_context(reason))
    if (auto learnt = learnt_error_text(reason); !learnt.empty()) return learnt;
  auto text = error_text(reason);
  if (!reason || !reason.context().empty()) return text;
  const auto meaning = meaning_of_code(reason.category(), reason.code());
  return meaning.empty() ? text : text + ": " + meaning;
}

}  // namespace bulwark
