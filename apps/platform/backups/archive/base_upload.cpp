// SPDX-License-Identifier: BSD-3-Clause
#include "base_upload.hpp"

namespace bulwark::backups {

using consensus::archive_source;

base_upload::base_upload(const blocking_source& source, std::uint32_t group, base_image blank)
    : source_{source},
      capture_{source.await([group](const archive_source& cluster) {
        return later<consensus::base_capture>{cluster.choose_capture(group)};
      })},
      image_{std::move(blank)} {
  image_.id = capture_.id;
}

base_upload::~base_upload() {
  try {
    source_.run([capture = capture_](const archive_source& cluster) -> later<done> {
      cluster.discard(capture);
      return done{};
    });
  } catch (const std::exception&) {
    // The node removes a copy that is no longer read.
  }
}

consensus::partitions::capture_reply base_upload::read(std::uint64_t offset, std::uint32_t bytes_max) const {
  return source_.await([capture = capture_, offset, bytes_max](const archive_source& cluster) {
    return cluster.read_capture(capture, offset, bytes_max);
  });
}

bool base_upload::poll_capture() {
  const auto reply = read(0, 0);
  if (reply.stage != consensus::partitions::capture_stage::complete) return false;
  image_.slot = reply.slot;
  image_.size = reply.size;
  expected_hash_ = reply.hash;
  return is_captured_ = true;
}

std::uint64_t base_upload::upload_part(sealed_store& store, const std::string& owner) {
  constexpr std::uint32_t piece_bytes = base_part_bytes / 4;
  const auto size = std::min(base_part_bytes, image_.size - uploaded_.size());
  std::string part;
  while (part.size() < size) {
    const auto piece = read(uploaded_.size() + part.size(), piece_bytes).piece;
    if (piece.empty()) throw source_error{"the copy of a group's data is incomplete"};
    part += piece;
  }
  auto with_part = uploaded_;
  with_part.add(part);
  if (with_part.size() >= image_.size && with_part.hash() != expected_hash_)
    throw source_error{"the copy of a group's data does not match its checksum"};
  const auto stored =
      store.put(base_part_name(group(), image_, uploaded_.size() / base_part_bytes), part, owner);
  uploaded_ = with_part;
  return stored;
}

}  // namespace bulwark::backups
