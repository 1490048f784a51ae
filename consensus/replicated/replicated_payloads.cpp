// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/replicated_payloads.hpp"

#include <chrono>
#include <limits>

#include "bulwark/consensus/core/wire.hpp"
#include "replicated_envelope.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::uint8_t plain_envelope_version = 1;
constexpr std::uint8_t layout_envelope_version = 2;  ///< In this version, the layout precedes the body.

/// Negotiation messages pose as the second command of this client. No real client has the name, so there is
/// no session, and no release applies them to the state.
constexpr std::string_view negotiation_client{
    "\xff"
    "bulwark forms"};
constexpr std::uint64_t negotiation_command_number = 2;

void put_command_header(wire_writer& out, std::uint8_t version, std::size_t kind, std::uint64_t now_ms,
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
bool read_body(wire_reader& in, std::uint8_t version, Envelope& decoded) {
  if (std::string_view form; version == layout_envelope_version) {
    if (!in.get_bytes(form)) return false;
    decoded.form = form;
  }
  return in.get_bytes(decoded.body) && in.complete();
}

bool is_known_envelope_version(std::uint8_t version) {
  return version == plain_envelope_version || version == layout_envelope_version;
}

}  // namespace

bytes make_command(std::size_t kind, std::uint64_t now_ms, std::uint64_t seed, const session_key* session,
                   std::string_view body) {
  bytes payload;
  wire_writer out{payload};
  put_command_header(out, plain_envelope_version, kind, now_ms, seed, session);
  out.put_bytes(body);
  return payload;
}

bytes make_command(std::size_t kind, std::uint64_t now_ms, std::uint64_t seed, const session_key* session,
                   std::string_view form, std::string_view body) {
  bytes payload;
  wire_writer out{payload};
  put_command_header(out, layout_envelope_version, kind, now_ms, seed, session);
  out.put_bytes(form);
  out.put_bytes(body);
  return payload;
}

bytes make_command(const forms_word& word, std::uint64_t now_ms) {
  const session_key session{std::string{negotiation_client}, negotiation_command_number};
  return make_command(std::numeric_limits<std::uint16_t>::max(), now_ms, 0, &session, encode(word));
}

bytes make_query(std::size_t kind, std::string_view body) {
  bytes payload;
  wire_writer out{payload};
  out.put(plain_envelope_version);
  out.put(static_cast<std::uint16_t>(kind));
  out.put_bytes(body);
  return payload;
}

bytes make_query(std::size_t kind, std::string_view form, std::string_view body) {
  bytes payload;
  wire_writer out{payload};
  out.put(layout_envelope_version);
  out.put(static_cast<std::uint16_t>(kind));
  out.put_bytes(form);
  out.put_bytes(body);
  return payload;
}

std::optional<command_envelope> read_command(std::string_view payload) {
  wire_reader in{payload};
  std::uint8_t version = 0;
  command_envelope decoded;
  if (!in.get(version) || !is_known_envelope_version(version) || !in.get(decoded.kind) ||
      !in.get(decoded.now_ms) || !in.get(decoded.seed) || !in.get(decoded.in_session) ||
      decoded.in_session > 1)
    return std::nullopt;
  if (std::string_view client; decoded.in_session == 1) {
    if (!in.get_bytes(client) || !in.get(decoded.session.number)) return std::nullopt;
    decoded.session.client = client;
  }
  return read_body(in, version, decoded) ? std::optional{std::move(decoded)} : std::nullopt;
}

std::optional<query_envelope> read_query(std::string_view payload) {
  wire_reader in{payload};
  std::uint8_t version = 0;
  query_envelope decoded;
  if (!in.get(version) || !is_known_envelope_version(version) || !in.get(decoded.kind)) return std::nullopt;
  return read_body(in, version, decoded) ? std::optional{decoded} : std::nullopt;
}

bool is_negotiation_message(const command_envelope& decoded) {
  return decoded.in_session == 1 && decoded.session.client == negotiation_client;
}

std::pair<machine_answer, std::string_view> split_reply(std::string_view reply) {
  const auto status = machine_answer{static_cast<std::uint8_t>(reply.empty() ? 2 : reply[0])};
  const bool is_known_status = status <= machine_answer::not_kept ||
                               (status >= machine_answer::other_form && status <= machine_answer::paused);
  if (reply.empty() || !is_known_status) return {machine_answer::not_understood, {}};
  return {status, reply.substr(1)};
}

}  // namespace bulwark::consensus
