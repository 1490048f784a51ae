// SPDX-License-Identifier: BSD-3-Clause
// These commands read and write parts of strings.
#include <algorithm>

#include "eviction.hpp"
#include "rows.hpp"

namespace bulwark::kv {

namespace {

void length(execution& run, arguments_view arguments, reply_builder& reply) {
  reply.integer(std::ssize(value_in(run.read(arguments[0]))));
}

void append(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto* old = as_string(run.look(arguments[0]));
  if (old != nullptr && old->value().size() + arguments[1].size() > run.limits.value_bytes_max)
    return reply.error(run.too_long());
  reply.integer(static_cast<std::int64_t>(run.keys().append(arguments[0], arguments[1])));
  run.notify('$', "append", arguments[0]);
}

void getrange(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto from = to_integer(arguments[1]), to = to_integer(arguments[2]);
  if (!from || !to) return reply.error(not_an_integer);
  const auto value = value_in(run.read(arguments[0]));
  const auto offset_of = [&](std::int64_t at) {
    return static_cast<std::size_t>(std::max<std::int64_t>(at < 0 ? std::ssize(value) + at : at, 0));
  };
  const bool is_empty = (*from < 0 && *to < 0 && *from > *to) || offset_of(*from) > offset_of(*to) ||
                        offset_of(*from) >= value.size();
  reply.bulk(is_empty ? std::string_view{}
                      : value.substr(offset_of(*from), offset_of(*to) - offset_of(*from) + 1));
}

/// Returns the number of zeros with which a write at offset `at` pads the value.
std::size_t padding_for(std::string_view value, std::size_t at) { return at - std::min(at, value.size()); }

void setrange(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto offset = to_integer(arguments[1]);
  if (!offset) return reply.error(not_an_integer);
  if (*offset < 0) return reply.error("ERR offset is out of range");
  const auto at = static_cast<std::size_t>(*offset);
  const auto old = value_in(run.look(arguments[0]));
  if (arguments[2].empty()) return reply.integer(std::ssize(old));
  if (at + arguments[2].size() > run.limits.value_bytes_max) return reply.error(run.too_long());
  if (!admits_generated_bytes(run, padding_for(old, at))) return reply.error(out_of_memory);
  reply.integer(static_cast<std::int64_t>(run.keys().overwrite(arguments[0], at, arguments[2])));
  run.notify('$', "setrange", arguments[0]);
}

struct bit_position {
  std::size_t byte;
  unsigned mask;

  [[nodiscard]] unsigned byte_of(std::string_view value) const {
    return byte < value.size() ? static_cast<unsigned char>(value[byte]) : 0;
  }
};

std::optional<bit_position> read_bit_position(std::string_view word, reply_builder& reply) {
  const auto offset = to_integer(word).value_or(-1);
  if (offset >= 0 && offset < std::int64_t{1} << 32)
    return bit_position{static_cast<std::size_t>(offset / 8), 0x80u >> offset % 8};
  reply.error("ERR bit offset is not an integer or out of range");
  return std::nullopt;
}

void getbit(execution& run, arguments_view arguments, reply_builder& reply) {
  if (const auto bit = read_bit_position(arguments[1], reply))
    reply.integer((bit->byte_of(value_in(run.read(arguments[0]))) & bit->mask) != 0);
}

void setbit(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto bit = read_bit_position(arguments[1], reply);
  if (!bit) return;
  if (arguments[2] != "0" && arguments[2] != "1")
    return reply.error("ERR bit is not an integer or out of range");
  if (bit->byte >= run.limits.value_bytes_max) return reply.error(run.too_long());
  const auto old = value_in(run.look(arguments[0]));
  if (!admits_generated_bytes(run, padding_for(old, bit->byte))) return reply.error(out_of_memory);
  const auto before = bit->byte_of(old);
  const auto after = arguments[2] == "1" ? before | bit->mask : before & ~bit->mask;
  if (after != before || bit->byte >= old.size()) {
    run.keys().overwrite(arguments[0], bit->byte, std::string(1, static_cast<char>(after)));
    run.notify('$', "setbit", arguments[0]);
  }
  reply.integer((before & bit->mask) != 0);
}

}  // namespace

command_rows substring_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"strlen",   id::strlen, read,  2, 1, 1, 1, false, false, "Returns the length of the value of a key", on_strings | fast | blind, length},
      {"append",   id::append, write, 3, 1, 1, 1, true,  false, "Appends to the value of a key", on_strings | fast | blind, append},
      {"getrange", id{38},     read,  4, 1, 1, 1, false, true,  "Returns a part of the value of a key", extended | on_strings, getrange},
      {"substr",   id{39},     read,  4, 1, 1, 1, false, true,  "The same as GETRANGE", extended | on_strings, getrange},
      {"setrange", id{40},     write, 4, 1, 1, 1, true,  false, "Overwrites a part of the value of a key", extended | on_strings | blind, setrange},
      {"getbit",   id{41},     read,  3, 1, 1, 1, false, false, "Returns a bit of the value of a key", extended | on_bits | fast, getbit},
      {"setbit",   id{42},     write, 4, 1, 1, 1, true,  false, "Sets a bit and returns its old value", extended | on_bits, setbit},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
