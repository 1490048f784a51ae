// SPDX-License-Identifier: BSD-3-Clause
#include "guard_table.hpp"

#include <algorithm>

#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/core/wire.hpp"

namespace bulwark::consensus {

namespace {

constexpr std::uint8_t joint_version = 1;

void put_numbers(wire_writer& out, const std::vector<std::uint64_t>& numbers) {
  out.put(static_cast<std::uint32_t>(numbers.size()));
  for (const auto value : numbers) out.put(value);
}

std::vector<std::uint64_t> take_numbers(wire_reader& in) {
  std::vector<std::uint64_t> numbers(in.take_count(sizeof(std::uint64_t)));
  for (auto& value : numbers) in.get(value);
  return numbers;
}

}  // namespace

std::string joint_payload(const joint_command& command) {
  auto payload = addressed_to(joint_address, {});
  wire_writer out{payload};
  out.write(joint_version, static_cast<std::uint32_t>(command.required.size()));
  for (const auto& guard : command.required) out.write(guard.owner, guard.value);
  put_numbers(out, command.revoked);
  put_numbers(out, command.wanted);
  for (const auto& part : command.parts) out.write(part.state, part.payload);
  return payload;
}

std::optional<joint_reply> read_joint_reply(std::string_view reply) {
  wire_reader in{reply};
  joint_reply decoded{in.take_flag(), take_numbers(in)};
  while (in.good() && in.left() > 0) decoded.replies.push_back(in.take<std::string>());
  if (!in.good()) return std::nullopt;
  return decoded;
}

bytes guard_table::apply_joint(std::string_view command, const part_applier& apply_part) {
  wire_reader in{command};
  in.require(in.take<std::uint8_t>() == joint_version);
  for (auto left = in.take_count(sizeof(guard_value)); left > 0; --left) {
    const auto found = guards_.find(in.take<std::uint64_t>());
    const auto expected = in.take<std::uint64_t>();
    in.require(found != guards_.end() && found->second == expected);
  }
  const auto revoked = take_numbers(in);
  const auto wanted = take_numbers(in);
  std::vector<std::pair<std::string_view, std::string_view>> parts;
  while (in.good() && in.left() > 0) {
    auto& [state, payload] = parts.emplace_back();
    in.read(state, payload);
  }

  bytes reply;
  wire_writer out{reply};
  out.write(std::uint8_t{in.good()}, static_cast<std::uint32_t>(in.good() ? wanted.size() : 0));
  if (!in.good()) return reply;
  for (const auto owner : revoked) guards_.erase(owner);
  for (const auto owner : wanted) out.put(value_for(owner));
  for (const auto& [state, payload] : parts) out.put_bytes(apply_part(state, payload));
  return reply;
}

std::uint64_t guard_table::value_for(std::uint64_t owner) {
  if (const auto found = guards_.find(owner); found != guards_.end()) return found->second;
  if (guards_.size() == guards_max)
    guards_.erase(std::ranges::min_element(guards_, {}, [](const auto& guard) { return guard.second; }));
  return guards_[owner] = ++last_value_;
}

std::optional<bytes> guard_table::save() const {
  bytes saved;
  wire_writer out{saved};
  out.write(joint_version, last_value_);
  for (const auto& [owner, value] : guards_) out.write(owner, value);
  return saved;
}

bool guard_table::restore(std::string_view saved) {
  wire_reader in{saved};
  in.require(in.take<std::uint8_t>() == joint_version);
  const auto last_value = in.take<std::uint64_t>();
  std::map<std::uint64_t, std::uint64_t> guards;
  for (guard_value guard; in.left() > 0 && in.read(guard.owner, guard.value);)
    guards[guard.owner] = guard.value;
  if (!in.good()) return false;
  guards_ = std::move(guards);
  last_value_ = last_value;
  return true;
}

}  // namespace bulwark::consensus
