// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_addr.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <condition_variable>
#include <future>
#include <mutex>

#include "backup_state.hpp"

namespace bulwark::backups {

/// The thread sends this to its actor, which runs the task. The text is its error, or empty.
struct source_call {
  blocking_source::task task;
  std::shared_ptr<std::promise<std::string>> result;
};
/// Tells the actor to look at the backup_state and at the thread.
struct backups_changed {};

/// Returns a text that identifies the executable of this process.
[[nodiscard]] std::string program_id();

/// Runs an archive_writer in a thread that nothing ever waits for, because a network file system can block it
/// for ever. One actor owns it.
class writer_thread {
 public:
  /// Throws archive_error if too many earlier threads are still blocked.
  writer_thread(caf::actor_addr actor, const backup_state& state, bool has_own_states);
  /// The thread ends after its current call to the archive.
  ~writer_thread();
  writer_thread(const writer_thread&) = delete;
  writer_thread& operator=(const writer_thread&) = delete;

  /// Until the thread has read the archive, this continues the report of the previous one.
  [[nodiscard]] archive_progress progress() const;

  const std::uint64_t settings_version;

 private:
  class work;
  std::shared_ptr<work> work_;
};

/// Reads the keys of the settings. It ignores a previous key that has been removed. Throws archive_error.
[[nodiscard]] std::vector<archive_key> read_node_keys(const cluster::archive_access& archive);

}  // namespace bulwark::backups

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::backups::source_call)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::backups::backups_changed)
