// SPDX-License-Identifier: BSD-3-Clause
#include "binary_protocol.hpp"

#include <caf/all.hpp>
#include <stdexcept>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/actors/process_messages.hpp"

namespace bulwark::child_processes {

namespace {

/// A header has the size of the body, the complement of that size, and the checksum of the body. The
/// complement reveals garbage before the reader waits for a body that never comes.
constexpr std::size_t header_bytes = 16;

std::uint64_t checksum_of(std::string_view body) { return std::hash<std::string_view>{}(body); }

}  // namespace

caf::message lost_answer(const caf::error& cause) {
  return caf::make_message(
      caf::make_error(caf::sec::unexpected_response, "the answer is lost: " + error_text(cause)));
}

caf::error binary_protocol::encode(process_frame frame, std::string& out) {
  out.reserve(256);
  out.assign(header_bytes, '\0');
  wire_writer writer{out};
  writer.write(frame.kind, frame.receiver, std::uint8_t{frame.is_request},
               std::uint8_t{frame.trace.is_sampled}, static_cast<std::uint64_t>(frame.timeout.count()),
               frame.id, frame.trace.trace_high, frame.trace.trace_low, frame.trace.span, frame.text,
               frame.key, frame.log_level, cluster_version_ ? cluster_version_() : 0);
  if (!frame.content.empty())
    if (auto problem = bulwark::detail::append_message(*system_, out, std::move(frame.content)))
      return problem;
  const auto body = std::string_view{out}.substr(header_bytes);
  if (body.size() > frame_bytes_max)
    return caf::make_error(
        caf::sec::invalid_argument,
        "a message between processes has " + std::to_string(body.size()) + " bytes; expected at most 64 MiB");
  writer.put_at(8, checksum_of(body));
  writer.put_at(0, static_cast<std::uint32_t>(body.size()));
  writer.put_at(4, ~static_cast<std::uint32_t>(body.size()));
  return {};
}

std::size_t binary_protocol::decode(std::string_view input, std::vector<process_frame>& frames) {
  std::uint32_t size = 0, complement = 0;
  std::uint64_t checksum = 0;
  wire_reader header{input};
  if (!header.read(size, complement, checksum)) return 0;
  if (size != ~complement || size > frame_bytes_max)
    throw std::runtime_error{"the header of a frame is invalid"};
  std::string_view body;
  if (!header.get_bytes(body, size)) return 0;
  if (checksum != checksum_of(body)) throw std::runtime_error{"the checksum of a frame is wrong"};

  wire_reader reader{body};
  process_frame frame{.kind = reader.take_enum(frame_kind::log)};
  frame.receiver = reader.take_enum(receiver_kind::policy);
  frame.is_request = reader.take_flag();
  frame.trace.is_sampled = reader.take_flag();
  frame.timeout = duration{static_cast<duration::rep>(reader.take<std::uint64_t>())};
  if (!reader.read(frame.id, frame.trace.trace_high, frame.trace.trace_low, frame.trace.span, frame.text,
                   frame.key, frame.log_level, frame.cluster_version))
    throw std::runtime_error{"a frame is invalid"};
  auto content = body.substr(body.size() - reader.left());
  frame.is_unreadable = !content.empty() && !bulwark::detail::take_by_caf(system_, content, frame.content);
  if (frame.is_unreadable)
    frame.content = caf::make_message(caf::make_error(
        frame.kind == frame_kind::message ? caf::sec::unknown_type : caf::sec::unexpected_response,
        std::string{"a message from another process cannot be read; both processes must register its type, "
                    "and it must not contain an actor handle"}));
  frames.push_back(std::move(frame));
  return header_bytes + size;
}

}  // namespace bulwark::child_processes
