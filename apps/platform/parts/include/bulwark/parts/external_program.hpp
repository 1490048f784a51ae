// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>

#include "bulwark/consensus/application_part.hpp"
#include "bulwark/consensus/job_kind.hpp"

/// Supervises a program in another language, which speaks the JSON lines of docs/isolation.md. A command is
/// the program, which is looked up in PATH, and its arguments. No shell is involved.
namespace bulwark {

namespace detail {

struct external_message_type {
  std::string name;
  /// Returns nothing for a message of another type.
  std::optional<json_value> (*write)(const caf::message& request);
  caf::message (*read)(const json_value& result);
};

template <class Message>
external_message_type external_type_of() {
  const auto write = [](const caf::message& request) -> std::optional<json_value> {
    if (!request.match_elements<Message>()) return std::nullopt;
    return as_json(request.get_as<Message>(0));
  };
  const auto read = []([[maybe_unused]] const json_value& result) {
    if constexpr (std::is_same_v<bulwark::answer_to<Message>, done>)
      return caf::message{};
    else
      return caf::make_message(from_json<bulwark::answer_to<Message>>(result));
  };
  return {job_kind_name<Message>(), write, read};
}

[[nodiscard]] application_part external_service_of(const std::string& name,
                                                   const std::vector<std::string>& command,
                                                   const process_pool_options& options,
                                                   const std::vector<external_message_type>& types);
[[nodiscard]] job_kind with_external_workers(job_kind kind, const std::vector<std::string>& command,
                                             packed (*read)(const json_value& result));

}  // namespace detail

/// Runs a program as a service that handles these messages.
///
///     .parts = {external_service<text::count_words>("words", {"python3", "words.py"}, {.processes = 2})}
template <class... Messages>
[[nodiscard]] application_part external_service(const std::string& name,
                                                const std::vector<std::string>& command,
                                                const process_pool_options& options = {}) {
  static_assert(sizeof...(Messages) > 0, "name the messages of the program: external_service<Message>(...)");
  return detail::external_service_of(name, command, options, {detail::external_type_of<Messages>()...});
}

/// Works like worker_for(), but each worker is a process of the program.
template <class Job>
[[nodiscard]] job_kind external_worker_for(const std::vector<std::string>& command,
                                           const job_options& options = {}) {
  const auto read = []([[maybe_unused]] const json_value& result) {
    if constexpr (std::is_same_v<answer_to<Job>, done>)
      return packed{};
    else
      return pack(from_json<answer_to<Job>>(result));
  };
  return detail::with_external_workers(detail::job_kind_of<Job>(options, {}), command, read);
}

}  // namespace bulwark
