// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "bulwark/actors/declared_messages.hpp"

namespace bulwark::consensus::key_batches {

/// A batch is sent once it has this size, and otherwise when its host has worked through its mailbox.
inline constexpr std::size_t batch_bytes = 32u << 10;

/// Each answer has the number of its call (u64), whether it is a refusal (u8), key_answer::schema and the
/// message. The answers may belong to any batches of the receiver.
struct answer_batch {
  std::string answers{};
  std::vector<caf::message> local_messages{};  ///< See call_batch.
};

/// Forwards requests to the host of their keys, as key_call does for one. Between nodes, it needs
/// the newest cluster version.
///
/// The batch itself is answered with its last call, so the sender learns of a lost node as for any request.
/// Earlier answers do not wait for that, and go to `sender`. A batch without calls asks whether batches work.
struct call_batch {
  using answer = answer_batch;

  caf::actor sender{};
  std::uint64_t fingerprint = 0;  ///< A program with other message schemas refuses the batch.
  std::uint32_t shard = 0;        ///< All keys are in the partition of this shard.
  /// Each call has its number (u64), key, timeout in nanoseconds (u64), trace, caller and message.
  std::string calls{};
  /// Within one process, the messages are here instead, and are never encoded.
  std::vector<caf::message> local_messages{};
};

}  // namespace bulwark::consensus::key_batches

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::key_batches, 96, answer_batch, call_batch)
