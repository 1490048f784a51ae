// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/batch.hpp"

namespace bulwark::kv {

namespace {

constexpr auto plain_batch = static_cast<std::uint8_t>(batch_version::plain);
constexpr auto extended_batch = static_cast<std::uint8_t>(batch_version::extended);
constexpr auto typed_batch = static_cast<std::uint8_t>(batch_version::typed);

/// These have the layouts of the two previous versions.
constexpr std::uint8_t bounded_extended_batch = 4, bounded_typed_batch = 5;
/// Behind the version and the limits.
constexpr std::size_t stamp_at = 21;
constexpr std::size_t stamp_bytes = 37;

bool is_extended_version(std::uint8_t version) {
  return version >= extended_batch && version <= bounded_typed_batch;
}

void write_stamp(wire_writer out, const time_stamp& stamp) {
  out.write(stamp.life, stamp.epoch, static_cast<std::uint64_t>(stamp.time),
            static_cast<std::uint64_t>(stamp.wall), stamp.salt, std::uint8_t{stamp.trusts_wall});
}

void write_identity(wire_writer out, const batch_identity& identity) {
  out.write(identity.connection, identity.number, identity.sent_after, std::uint8_t{identity.is_resent});
}

time_stamp read_stamp(wire_reader& in) {
  const auto time = [&] { return static_cast<std::int64_t>(in.take<std::uint64_t>()); };
  return {in.take<std::uint64_t>(),
          in.take<std::uint64_t>(),
          time(),
          time(),
          in.take<std::uint32_t>(),
          in.take_flag()};
}

// An argument takes at least its length field: a count that cannot fit is malformed, and is not allocated
// for.
constexpr std::size_t argument_bytes_min = 4;

}  // namespace

bool is_extended_batch(std::string_view payload) {
  return payload.size() >= stamp_at + stamp_bytes &&
         is_extended_version(static_cast<std::uint8_t>(payload[0]));
}

bool is_plain_batch(std::string_view payload) {
  return payload.size() >= stamp_at && payload[0] == plain_batch;
}

void put_stamp(std::string& payload, const time_stamp& stamp) {
  std::string written;
  written.reserve(stamp_bytes);
  write_stamp(wire_writer{written}, stamp);
  payload.replace(stamp_at, stamp_bytes, written);
}

void mark_as_bounded(std::string& payload) {
  if (payload[0] == extended_batch) payload[0] = bounded_extended_batch;
  if (payload[0] == typed_batch) payload[0] = bounded_typed_batch;
}

void put_identity(std::string& payload, const batch_identity& identity) {
  std::string written;
  write_identity(wire_writer{written}, identity);
  payload.replace(stamp_at + stamp_bytes, written.size(), written);
}

batch_writer::batch_writer(const batch_limits& limits, const batch_header& header) {
  consensus::wire_writer out{payload_};
  if (header.is_typed)
    out.put(typed_batch);
  else
    out.put(header.is_extended ? extended_batch : plain_batch);
  out.put(limits.memory_bytes_max);
  out.put(limits.value_bytes_max);
  out.put(limits.reply_bytes_stop);
  out.put(limits.reply_bytes_max);
  if (!header.is_extended && !header.is_typed) return;
  if (header.is_bounded) mark_as_bounded(payload_);
  write_stamp(out, header.stamp);
  if (header.is_typed) {
    write_identity(out, header.identity);
    out.write(header.database, header.blocking);
  }
  out.write(header.spoken, header.user);
}

void batch_writer::add(command_id id, std::span<const std::string_view> arguments) {
  consensus::wire_writer out{payload_};
  out.put(static_cast<std::uint8_t>(id));
  out.put(static_cast<std::uint32_t>(arguments.size()));
  for (const auto argument : arguments) out.put_bytes(argument);
  ++count_;
}

batch_reader::batch_reader(std::string_view payload) : in_{payload} {
  std::uint8_t version = 0;
  in_.get(version);
  in_.get(limits_.memory_bytes_max);
  in_.get(limits_.value_bytes_max);
  in_.get(limits_.reply_bytes_stop);
  in_.get(limits_.reply_bytes_max);
  if (version == plain_batch || !in_.require(is_extended_version(version))) return;
  header_.stamp = read_stamp(in_);
  header_.is_typed = version == typed_batch || version == bounded_typed_batch;
  header_.is_bounded = version >= bounded_extended_batch;
  if (header_.is_typed) {
    in_.read(header_.identity.connection, header_.identity.number, header_.identity.sent_after);
    header_.identity.is_resent = in_.take_flag();
    header_.database = in_.take_enum(std::uint8_t{database_count - 1});
    header_.blocking = in_.take_enum(blocking_mode::after_waiting);
  }
  header_.is_extended = in_.read(header_.spoken, header_.user);
  if (!header_.is_extended) header_ = {};
}

bool batch_reader::next(command_id& id, std::vector<std::string_view>& arguments) {
  arguments.clear();
  if (!in_.good() || in_.left() == 0) return false;
  std::uint8_t code = 0;
  std::uint32_t count = 0;
  if (!in_.get(code) || !in_.get(count)) return false;
  if (count > in_.left() / argument_bytes_min) return in_.fail();
  id = static_cast<command_id>(code);
  for (std::uint32_t i = 0; i < count; ++i) {
    std::string_view argument;
    if (!in_.get_bytes(argument)) return false;
    arguments.push_back(argument);
  }
  return true;
}

std::string without_first(std::string_view payload, std::size_t done) {
  return without_first(payload, done, batch_reader{payload}.header());
}

std::string without_first(std::string_view payload, std::size_t done, const batch_header& header) {
  batch_reader in{payload};
  batch_writer out{in.limits(), header};
  command_id id{};
  std::vector<std::string_view> arguments;
  for (std::size_t i = 0; in.next(id, arguments); ++i)
    if (i >= done) out.add(id, arguments);
  return out.count() > 0 ? std::move(out).take() : std::string{};
}

bool needs_log(std::string_view answer) {
  return (wire_reader{answer}.take<std::uint32_t>() & rest_by_log) != 0;
}

bool read_executed(std::string_view& answer, std::size_t& executed) {
  consensus::wire_reader in{answer};
  std::uint32_t count = 0;
  if (!in.get(count)) return false;
  executed = count & ~rest_by_log;
  answer.remove_prefix(answer.size() - in.left());
  return true;
}

}  // namespace bulwark::kv
