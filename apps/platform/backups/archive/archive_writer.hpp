// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "archive_survey.hpp"
#include "base_upload.hpp"
#include "log_shipper.hpp"

namespace bulwark::backups {

struct archive_schedule {
  duration retention = std::chrono::days{7};
  duration interval{};       ///< This is the time between two restore points. Zero stands for the default.
  duration base_interval{};  ///< Zero stands for a day, or the retention if that is shorter.
  /// A verification has found this fault in the base with this ID, or in the log after it.
  std::uint64_t damaged_base = 0;
  std::string damage{};

  [[nodiscard]] duration point_interval(bool is_partitioned) const {
    return interval != duration::zero() ? interval : std::chrono::seconds{is_partitioned ? 30 : 10};
  }
};

/// The writer reports this to all nodes.
struct archive_progress {
  /// The archive needs the log of each group after this slot, and the whole log of any other.
  std::map<std::uint32_t, std::uint64_t> archived{};
  archive_contents contents{};
  std::int64_t newest_ms = 0;
  std::string activity{};  ///< This describes the upload of a base.
  std::string error{};
  bool needs_earlier_key = false;  ///< The newest point has a base from before the key was rotated.
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(archive_progress, archived, contents, newest_ms, activity,
                                                error, needs_earlier_key)

/// Keeps an archive up to date. It takes turns between restore points, bases and pruning, so that a large
/// base delays no point. It has no state that the next leader could not read from the archive. Two writers
/// may overlap, because each object except the head has a name of its own.
class archive_writer {
 public:
  /// `program` is for base_image. @pre claim_archive() has succeeded for this owner.
  archive_writer(blocking_source source, sealed_store store, archive_schedule schedule, std::string owner,
                 std::string program);

  /// Does a bounded piece of work, and returns how long there is no more. Failures appear in progress().
  [[nodiscard]] duration step();
  [[nodiscard]] archive_progress progress() const;

 private:
  struct group_state {
    std::optional<base_image> base{};  ///< The archive has it, and the log after it up to `log`.
    std::optional<log_shipper> log{};  ///< Without it, the group needs a new base.
    std::uint64_t log_bytes = 0;
  };
  /// Each kind of work backs off by itself.
  struct task {
    instant due{};
    backoff delays{{.initial = std::chrono::milliseconds{250}, .max = std::chrono::seconds{10}}};
    std::string error{};
  };

  void attempt(task& work, duration (archive_writer::*run)());
  // These three return the time until their next turn.
  duration write_point();
  duration continue_bases();
  duration continue_survey();

  [[nodiscard]] archive_head read_own_head();
  void follow_head();
  void publish_point(const consensus::marked_moment& moment);
  void lose_group(std::uint32_t group);
  void replace_base(std::uint32_t group, const std::string& fault);
  [[nodiscard]] std::optional<std::uint32_t> group_to_upload() const;
  [[nodiscard]] bool is_base_due(std::uint32_t group, const group_state& state) const;
  [[nodiscard]] std::uint64_t uptime_ms() const;
  [[nodiscard]] std::int64_t gap_ms() const;

  const blocking_source source_;
  sealed_store store_;
  const archive_schedule schedule_;
  const std::string owner_, program_;
  std::optional<archive_head> head_;
  instant uptime_origin_{};
  std::int64_t last_moment_ms_ = 0;
  std::map<std::uint32_t, group_state> groups_;
  std::optional<base_upload> upload_;
  std::optional<archive_survey> survey_;
  archive_contents contents_;
  bool has_surveyed_ = false;  ///< Until then, `contents_` has only what this writer has added.
  std::string loss_;           ///< This explains why there are no points until a new base is complete.
  task points_, bases_, surveys_;
};

}  // namespace bulwark::backups
