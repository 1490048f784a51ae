// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/declared_messages.hpp"

/// The nodes that have rows exchange these, beside the messages of their Paxos groups.
namespace bulwark::consensus::storage_wire {

struct copy_page {
  bool is_found = false;  ///< Otherwise the peer has no such rows, or not yet, or no longer.
  std::string data{};
  std::uint32_t checksum = 0;  ///< This is the CRC-32C of `data`.
  std::string next{};          ///< The next page begins at this name. It is empty on the last one.
};

/// Reads one page of a replica's stored rows. It may be repeated.
struct read_copy {
  using answer = copy_page;
  std::string owner{};     ///< See row_location.
  std::uint64_t copy = 0;  ///< All pages with this random number show the same slot.
  std::uint64_t slot_min = 0;
  std::string from{};
};

/// A node repeats this for as long as its disk is almost full.
struct short_disk {
  std::vector<std::string> groups{};
};

}  // namespace bulwark::consensus::storage_wire

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::storage_wire, 72, copy_page, read_copy, short_disk)

namespace bulwark::consensus::storage_wire {
/// Every program that links a sender of these messages registers them, which CAF 1 needs even within a node.
inline const bool is_declared = bulwark::detail::declare_block<bulwark_messages>("bulwark's storage");
}  // namespace bulwark::consensus::storage_wire
