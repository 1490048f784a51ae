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

template <class Reason>
std::string meaning_of_exit(Reason code) {
  if constexpr (requires { Reason::unhandled_exception; })  // not every CAF has it
    if (code == Reason::unhandled_exception) return "an exception ended it";
  return find_meaning(exit_meanings, static_cast<std::uint8_t>(code));
}

}  // namespace

std::string meaning_of_code(error_category category, std::uint8_t code) {
  if (category == category_of<caf::sec>) return find_meaning(system_meanings, code);
  if (category == category_of<caf::exit_reason>) return meaning_of_exit(static_cast<caf::exit_reason>(code));
  error_names meanings = nullptr;
  {
    auto& all = all_known();
    const std::lock_guard guard{all.mutex};
    if (const auto found = all.meanings.find(category); found != all.meanings.end()) meanings = found->second;
  }
  return meanings ? meanings(code) : std::string{};
}

bool is_explained(error_category category) {
  if (category == category_of<caf::sec> || category == category_of<caf::exit_reason>) return true;
  auto& all = all_known();
  const std::lock_guard guard{all.mutex};
  return all.meanings.contains(category);
}

void explain_errors(error_category category, error_names meanings) {
  auto& all = all_known();
  const std::lock_guard guard{all.mutex};
  all.meanings[category] = meanings;
}

void describe_errors(caf::actor_system_config& config, error_category category, error_names names,
                     error_names meanings) {
  name_errors(category, names);
  explain_errors(category, meanings);
  render_by_sentence(config, category);
}

std::string error_sentence(const caf::error& reason) {
  if (auto learnt = learnt_error_text(reason); !learnt.empty()) return learnt;
  auto text = error_text(reason);
  if (!reason || !reason.context().empty()) return text;
  const auto meaning = meaning_of_code(reason.category(), reason.code());
  return meaning.empty() ? text : text + ": " + meaning;
}

}  // namespace bulwark
