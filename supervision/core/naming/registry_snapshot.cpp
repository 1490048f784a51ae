// SPDX-License-Identifier: BSD-3-Clause
// The saved form of a registry: version u8 (1), counters, names that are held, names that are lost, ended
// tokens.
#include <utility>

#include "bulwark/supervision/core/registry.hpp"
#include "membership/life_codec.hpp"

namespace bulwark {

namespace {

constexpr std::uint8_t registry_saved_version = 1;

/// The fewest bytes that each takes: bounds what a forged count makes us do.
constexpr std::size_t held_bytes_min = 33;
constexpr std::size_t lost_bytes_min = 12;
constexpr std::size_t ended_bytes_min = 9;

}  // namespace

std::string registry::save() const {
  std::string saved;
  wire_writer out{saved};
  out.write(registry_saved_version, revision_, last_token_);
  out.write(static_cast<std::uint8_t>(forgot_lost_), static_cast<std::uint32_t>(held_.size()));
  for (const auto& [name, entry] : held_) {
    out.write(name, entry.owner, entry.start, entry.token);
    out.write(static_cast<std::uint8_t>(entry.must_wait));
  }
  out.write(static_cast<std::uint32_t>(lost_.size()));
  for (const auto& [name, token] : lost_) out.write(name, token);
  out.write(static_cast<std::uint32_t>(ended_.size()));
  for (const auto& one : ended_) out.write(one.token, static_cast<std::uint8_t>(one.how));
  return saved;
}

bool registry::restore(std::string_view saved) {
  wire_reader in{saved};
  if (in.take<std::uint8_t>() != registry_saved_version) return false;
  registry other;
  other.revision_ = in.take<std::uint64_t>();
  other.last_token_ = in.take<std::uint64_t>();
  other.forgot_lost_ = in.take_flag();
  for (auto count = in.take_count(held_bytes_min); count > 0 && in.good(); --count) {
    auto name = in.take<std::string>();
    const auto owner = take_life(in);
    const auto start = in.take<std::uint64_t>();
    const auto token = in.take<std::uint64_t>();
    const name_entry entry{owner, start, token, in.take_flag() && is_leased(name)};
    in.require(entry.token <= other.last_token_);
    in.require(other.held_.empty() || other.held_.rbegin()->first < name);
    other.held_.emplace(std::move(name), entry);
  }
  for (auto count = in.take_count(lost_bytes_min); count > 0 && in.good(); --count) {
    auto name = in.take<std::string>();
    in.require(other.lost_.empty() || other.lost_.rbegin()->first < name);
    other.lost_.emplace(std::move(name), in.take<std::uint64_t>());
  }
  for (auto count = in.take_count(ended_bytes_min); count > 0 && in.good(); --count) {
    const auto token = in.take<std::uint64_t>();
    other.ended_.push_back({token, in.take_enum(name_event::node_down)});
  }
  in.require(other.held_.size() <= names_max && other.lost_.size() <= names_max);
  in.require(other.ended_.size() <= ended_max);
  if (!in.complete()) return false;
  // Earlier versions remembered all names.
  std::erase_if(other.lost_, [](const auto& one) { return !is_leased(one.first); });
  *this = std::move(other);
  return true;
}

}  // namespace bulwark
