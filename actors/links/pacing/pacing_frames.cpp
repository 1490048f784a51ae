// SPDX-License-Identifier: BSD-3-Clause
#include "pacing_frames.hpp"

#include "bulwark/actors/core/plain_bytes.hpp"
#include "runtime/basp.hpp"

namespace bulwark {

std::optional<pacing_header> pacing_header::parse(std::string_view header) {
  pacing_header parsed{static_cast<kind>(header.front())};
  if (parsed.type < kind::ping || parsed.type > kind::fragment) return std::nullopt;
  header.remove_prefix(sizeof(std::uint32_t));
  plain_bytes::take(header, parsed.payload_bytes);
  plain_bytes::take(header, parsed.value);
  return parsed;
}

bool pacing_header::is_valid() const {
  if (type != kind::fragment) return payload_bytes == 0;
  return value < paced_classes && payload_bytes > 0 && payload_bytes <= fragment_bytes_max;
}

void pacing_header::append_to(std::string& out) const {
  const auto end = out.size() + frame_header_bytes;
  plain_bytes::put(out, std::uint32_t{static_cast<std::uint8_t>(type)} << 24);
  plain_bytes::put(out, payload_bytes);
  plain_bytes::put(out, value);
  out.resize(end);
}

}  // namespace bulwark
