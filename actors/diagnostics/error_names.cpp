// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/error_names.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <iterator>
#include <map>
#include <mutex>
#include <string_view>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

namespace {

struct known_errors {
  std::mutex mutex;
  std::map<caf::atom_value, error_names> meanings;
  std::map<caf::atom_value, caf::actor_system_config::error_renderer> renderers;
};

/// Never destroyed, as threads may still log while the process ends.
known_errors& all_known() {
  static auto& all = *new known_errors;
  return all;
}

template <class Code>
struct explained {
  Code code;
  std::string_view text;
};

/// Those that users of services meet. The others are about CAF's own files, sockets and streams.
constexpr explained<caf::sec> system_meanings[] = {
    {caf::sec::unexpected_message, "whoever was asked does not understand this type of message"},
    {caf::sec::unexpected_response, "the answer is of another type than who asked expects"},
    {caf::sec::request_receiver_down,
     "whoever was asked has ended or is out of reach, and may have handled it or not"},
    {caf::sec::request_timeout, "no answer came in time; it may have been handled or not"},
    {caf::sec::no_actor_published_at_port, "there is nobody to be reached at that port"},
    {caf::sec::disconnect_during_handshake, "the other side closed the connection at once"},
    {caf::sec::cannot_connect_to_node, "nothing answers at that address"},
    {caf::sec::cannot_open_port, "that port cannot be listened at, as it may be taken"},
    {caf::sec::invalid_argument, "what was given makes no sense"},
    {caf::sec::unknown_type, "a type of message is not registered on both nodes"},
    {caf::sec::runtime_error, "an exception ended it"},
    {caf::sec::remote_linking_failed, "the other node could not be reached to link to its actor"},
    {caf::sec::bad_function_call, "it called a function that is not there"},
    {caf::sec::cannot_open_file, "a file could not be opened"},
    {caf::sec::connection_timeout, "the other node was silent for too long"},
};

constexpr explained<caf::exit_reason> exit_meanings[] = {
    {caf::exit_reason::normal, "it was done"},
    {caf::exit_reason::unhandled_exception, "an exception ended it"},
    {caf::exit_reason::unknown, "it had ended before anybody watched it"},
    {caf::exit_reason::out_of_workers, "nobody was left to do its work"},
    {caf::exit_reason::user_shutdown, "it was asked to end"},
    {caf::exit_reason::kill, "it was ended by force"},
    {caf::exit_reason::remote_link_unreachable, "the connection to its node was lost"},
    {caf::exit_reason::unreachable, "nobody held it any more"},
};

template <class Code, std::size_t Count>
std::string find_meaning(const explained<Code> (&all)[Count], std::uint8_t code) {
  const auto found = std::ranges::find(all, static_cast<Code>(code), &explained<Code>::code);
  return found == std::end(all) ? std::string{} : std::string{found->text};
}

std::string meaning_of(caf::atom_value category, std::uint8_t code) {
  if (category == caf::atom("system")) return find_meaning(system_meanings, code);
  if (category == caf::atom("exit")) return find_meaning(exit_meanings, code);
  error_names meanings = nullptr;
  {
    auto& all = all_known();
    const std::lock_guard guard{all.mutex};
    if (const auto found = all.meanings.find(category); found != all.meanings.end()) meanings = found->second;
  }
  return meanings ? meanings(code) : std::string{};
}

}  // namespace

void explain_errors(caf::atom_value category, error_names meanings) {
  auto& all = all_known();
  const std::lock_guard guard{all.mutex};
  all.meanings[category] = meanings;
}

void learn_errors_of(const caf::actor_system_config& config) {
  auto& all = all_known();
  const std::lock_guard guard{all.mutex};
  for (const auto& [category, renderer] : config.error_renderers) {
    const auto* plain = renderer.target<decltype(&render_error)>();
    const bool is_ours = plain && *plain == &render_error;  // it would ask for itself
    const bool is_known =
        category == caf::atom("system") || category == caf::atom("exit") || all.meanings.contains(category);
    if (!is_ours && !is_known) all.renderers[category] = renderer;
  }
}

std::string learnt_error_text(const caf::error& reason) {
  if (!reason) return {};
  caf::actor_system_config::error_renderer renderer;
  {
    auto& all = all_known();
    const std::lock_guard guard{all.mutex};
    if (const auto found = all.renderers.find(reason.category()); found != all.renderers.end())
      renderer = found->second;
  }
  return renderer ? renderer(reason.code(), reason.category(), reason.context()) : std::string{};
}

std::string error_sentence(const caf::error& reason) {
  if (auto learnt = learnt_error_text(reason); !learnt.empty()) return learnt;
  auto text = error_text(reason);
  if (!reason || !reason.context().empty()) return text;
  const auto meaning = meaning_of(reason.category(), reason.code());
  return meaning.empty() ? text : text + ": " + meaning;
}

std::string render_error(std::uint8_t code, caf::atom_value category, const caf::message& context) {
  return error_sentence({code, category, context});
}

}  // namespace bulwark

/// What `to_string(error)` of CAF 0.17 calls, which asks no actor system and so tells errors of all
/// categories but its own by their numbers. The linker prefers this one to that of the shared library; where
/// CAF is linked statically its own remains, as this one is weak.
[[gnu::weak]] std::string caf::actor_system_config::render(const caf::error& reason) {
  if (!reason) return "none";
  const bool of_caf = reason.category() == caf::atom("system") || reason.category() == caf::atom("exit") ||
                      reason.category() == caf::atom("parser");
  if (!of_caf) return bulwark::error_sentence(reason);
  const auto render_code = reason.category() == caf::atom("system") ? render_sec
                           : reason.category() == caf::atom("exit") ? render_exit_reason
                                                                    : render_pec;
  auto text = render_code(reason.code(), reason.category(), reason.context());
  const auto meaning = reason.context().empty() ? bulwark::meaning_of(reason.category(), reason.code()) : "";
  return meaning.empty() ? text : text + ": " + meaning;
}
