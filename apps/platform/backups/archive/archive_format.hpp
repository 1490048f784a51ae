// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "sealed_store.hpp"

namespace bulwark::backups {

// docs/protocol.md#archives describes these objects. They are stored, so fields may only be added.

inline constexpr std::uint32_t archive_version = 1;
inline constexpr std::uint64_t base_part_bytes = 4u << 20;
inline constexpr const char* points_folder = "points/";

/// Describes the whole state of one group after a slot.
struct base_image {
  std::uint64_t slot = 0;
  std::uint64_t id = 0;
  std::uint64_t size = 0;
  std::string key_id{};
  std::string program{};  ///< This identifies the executable, if that has replicated states of its own.

  [[nodiscard]] std::uint64_t parts() const { return (size + base_part_bytes - 1) / base_part_bytes; }
};

/// Is a stretch of a log that one writer has shipped. It ends where the next begins. Its ID is part of the
/// names of its pieces, so a point never gets a piece from a copy of the cluster that has gone its own way.
struct log_run {
  std::uint64_t first = 0, id = 0;
};

struct group_position {
  base_image base{};
  std::uint64_t slot = 0;       ///< This slot has the mark of the restore point.
  std::uint64_t log_bytes = 0;  ///< The log since the base has about this size.
  std::vector<log_run> runs{};  ///< These cover the log since the base.
};

/// Names a restore point. The sequence gives their order, even if a clock has been wrong.
struct point_name {
  std::uint64_t sequence = 0;
  std::int64_t time_ms = 0;

  [[nodiscard]] static std::optional<point_name> parse(std::string_view object);
  [[nodiscard]] std::string text() const;
  friend auto operator<=>(const point_name&, const point_name&) = default;  // NOLINT(*-use-nullptr)
};

/// It is written after all the objects that it needs.
struct restore_point {
  std::uint32_t version = archive_version;
  std::string owner{};  ///< This is the random ID of the cluster. Bases and logs are bound to it.
  point_name name{}, previous{};
  /// The archive has been written for this long. Unlike the time of day, this never jumps.
  std::uint64_t uptime_ms = 0;
  std::uint32_t first_partitions = 0, partitions = 0;  ///< These two are the shard_layout.
  std::string mark{};                                  ///< This is the command, in hexadecimal digits.
  std::map<std::uint32_t, group_position> groups{};
};

/// Says since which restore point a base is in use.
struct base_adoption {
  std::uint32_t group = 0;
  std::uint64_t slot = 0, id = 0;
  point_name since{};
  std::uint64_t uptime_ms = 0;
};

/// This is the only object that is ever replaced.
struct archive_head {
  restore_point newest{};              ///< In an empty archive, it has only the owner.
  std::vector<base_adoption> bases{};  ///< The oldest comes first.

  void add(const restore_point& point);
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(base_image, slot, id, size, key_id, program)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(log_run, first, id)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(group_position, base, slot, log_bytes, runs)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(point_name, sequence, time_ms)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(restore_point, version, owner, name, previous, uptime_ms,
                                                first_partitions, partitions, mark, groups)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(base_adoption, group, slot, id, since, uptime_ms)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(archive_head, newest, bases)

/// The name of a group's object has three numbers: the slot, the ID and the part of a base, or the first
/// slot, the last slot and the run of a piece of the log.
struct numbered_object {
  std::uint64_t first = 0, second = 0, third = 0;

  [[nodiscard]] static std::optional<numbered_object> parse(std::string_view object);
};

[[nodiscard]] std::string base_folder(std::uint32_t group);
[[nodiscard]] std::string log_folder(std::uint32_t group);
[[nodiscard]] std::string base_part_name(std::uint32_t group, const base_image& base, std::uint64_t part);
[[nodiscard]] std::string log_piece_name(std::uint32_t group, std::uint64_t first, std::uint64_t last,
                                         std::uint64_t run);

struct needed_piece {
  std::string name;
  std::uint64_t last = 0;  ///< Its slots after this one do not belong to the point.
};

/// Chooses objects from the listing of a group's log that cover the slots from its base to its position. They
/// may overlap. Throws bad_object for a gap.
[[nodiscard]] std::vector<needed_piece> cover_log(std::uint32_t group, const group_position& position,
                                                  const std::vector<listed_object>& listing);

// These functions throw archive_error.

[[nodiscard]] std::vector<point_name> list_points(object_store& objects);
[[nodiscard]] restore_point read_point(sealed_store& store, const point_name& name);
[[nodiscard]] archive_head read_head(sealed_store& store);
void write_head(sealed_store& store, const archive_head& head);
/// Makes sure that the cluster can write to the archive, and that no other cluster has. It repairs the head.
void claim_archive(sealed_store& store, const std::string& owner);
[[nodiscard]] archive_error foreign_archive_error();

}  // namespace bulwark::backups
