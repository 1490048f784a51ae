// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/replicated_payloads.hpp"

#include <chrono>
#include <limits>

#include "bulwark/consensus/core/wire.hpp"
#include "replicated_envelope.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::uint8_t plain = 1;   ///< version of an envelope
constexpr std::uint8_t formed = 2;  ///< the form of the body stands before it

/// No client calls itself that, so that its second command is none that anybody applies.
constexpr std::string_view speaker_of_forms{
    "\xff"
    "bulwark forms"};
constexpr std::uint64_t late = 2;

void put_head(wire_writer& out, std::uint8_t version, std::size_t kind, std::uint64_t now_ms,
              std::uint64_t seed, const session_key* session) {
  out.put(version);
  out.put(static_cast<std::uint16_t>(kind));
  out.put(now_ms);
  out.put(seed);
  out.put(static_cast<std::uint8_t>(session ? 1 : 0));
  if (!session) return;
  out.put_bytes(session->client);
  out.put(session->number);
}

template <class Envelope>
bool read_body(wire_reader& in, std::uint8_t version, Envelope& what) {
  if (std::string_view form; version == formed) {
    if (!in.get_bytes(form)) return false;
    what.form = form;
  }
  return in.get_bytes(what.body) && in.complete();
}

bool is_known(std::uint8_t version) { return version == plain || version == formed; }

}  // namespace

bytes make_command(std::size_t kind, std::uint64_t now_ms, std::uint64_t seed, const session_key* session,
                   std::string_view body) {
  bytes payload;
  wire_writer out{payload};
  put_head(out, plain, kind, now_ms, seed, session);
  out.put_bytes(body);
  return payload;
}

bytes make_command(std::size_t kind, std::uint64_t now_ms, std::uint64_t seed, const session_key* session,
                   std::string_view form, std::string_view body) {
  bytes payload;
  wire_writer out{payload};
  put_head(out, formed, kind, now_ms, seed, session);
  out.put_bytes(form);
  out.put_bytes(body);
  return payload;
}

bytes make_command(const forms_word& word, std::uint64_t now_ms) {
  const session_key speaker{std::string{speaker_of_forms}, late};
  return make_command(std::numeric_limits<std::uint16_t>::max(), now_ms, 0, &speaker, encode(word));
}

bytes make_query(std::size_t kind, std::string_view body) {
  bytes payload;
  wire_writer out{payload};
  out.put(plain);
  out.put(static_cast<std::uint16_t>(kind));
  out.put_bytes(body);
  return payload;
}

bytes make_query(std::size_t kind, std::string_view form, std::string_view body) {
  bytes payload;
  wire_writer out{payload};
  out.put(formed);
  out.put(static_cast<std::uint16_t>(kind));
  out.put_bytes(form);
  out.put_bytes(body);
  return payload;
}

std::optional<command_envelope> read_command(std::string_view payload) {
  wire_reader in{payload};
  std::uint8_t version = 0;
  command_envelope what;
  if (!in.get(version) || !is_known(version) || !in.get(what.kind) || !in.get(what.now_ms) ||
      !in.get(what.seed) || !in.get(what.in_session) || what.in_session > 1)
    return std::nullopt;
  if (std::string_view client; what.in_session == 1) {
    if (!in.get_bytes(client) || !in.get(what.session.number)) return std::nullopt;
    what.session.client = client;
  }
  return read_body(in, version, what) ? std::optional{std::move(what)} : std::nullopt;
}

std::optional<query_envelope> read_query(std::string_view payload) {
  wire_reader in{payload};
  std::uint8_t version = 0;
  query_envelope what;
  if (!in.get(version) || !is_known(version) || !in.get(what.kind)) return std::nullopt;
  return read_body(in, version, what) ? std::optional{what} : std::nullopt;
}

bool is_forms_word(const command_envelope& what) {
  return what.in_session == 1 && what.session.client == speaker_of_forms;
}

std::pair<machine_answer, std::string_view> split_reply(std::string_view reply) {
  const auto what = machine_answer{static_cast<std::uint8_t>(reply.empty() ? 2 : reply[0])};
  const bool is_answer = what <= machine_answer::not_kept || what == machine_answer::other_form ||
                         what == machine_answer::formed_reply;
  if (reply.empty() || !is_answer) return {machine_answer::not_understood, {}};
  return {what, reply.substr(1)};
}

}  // namespace bulwark::consensus
