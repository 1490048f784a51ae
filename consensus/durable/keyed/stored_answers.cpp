// SPDX-License-Identifier: BSD-3-Clause
#include "stored_answers.hpp"

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/ask_once.hpp"

namespace bulwark::consensus::keys {
namespace {

/// This value of packed::form marks a reply from pack_other_answer(). Its bytes are the major version of CAF
/// (u8), the outcome (u8), the text and the message (each a u32 length and bytes).
constexpr const char* other_answer_form = "!";

}  // namespace

packed pack_other_answer(caf::actor_system& system, const caf::message& answer) {
  auto error = caf::make_error(caf::sec::unexpected_response, message_type_names(answer));
  if (answer.match_elements<caf::error>()) error = answer.get_as<caf::error>(0);
  auto portable = attach_schemas(system, answer);
  std::string encoded;
  bulwark::detail::append_by_caf(&system, encoded, portable);
  packed result{other_answer_form};
  wire_writer{result.bytes}.write(std::uint8_t{CAF_MAJOR_VERSION},
                                  static_cast<std::uint8_t>(outcome_of(error)), error_sentence(error),
                                  encoded);
  return result;
}

caf::message replay_answer(caf::actor_system& system, const packed& remembered) {
  if (remembered.form != other_answer_form) return caf::make_message(once::kept_answer{remembered});
  std::uint8_t caf_version = 0, outcome = 0;
  std::string text;
  std::string_view encoded;
  wire_reader{remembered.bytes}.read(caf_version, outcome, text, encoded);
  try {
    if (caf::message answer;
        caf_version == CAF_MAJOR_VERSION && bulwark::detail::take_by_caf(&system, encoded, answer))
      return resolve_schemas(system, answer);
  } catch (const schema_error& problem) {
    text += std::string{"; "} + problem.what();
  }
  if (static_cast<request_outcome>(outcome) == request_outcome::refused)
    return caf::make_message(caf::make_error(caf::sec::invalid_argument, text));
  return caf::make_message(caf::make_error(service_error::partly_done, text));
}

}  // namespace bulwark::consensus::keys
