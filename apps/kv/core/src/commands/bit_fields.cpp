// SPDX-License-Identifier: BSD-3-Clause
#include "eviction.hpp"
#include "execution.hpp"
#include "rows.hpp"

// BITFIELD treats parts of a string as integers of any width.
namespace bulwark::kv {

namespace {

/// It holds the sum of any field and any increment.
using wide_integer = __int128_t;

struct bit_field {
  bool is_signed = false;
  std::size_t width = 0;
  std::size_t offset = 0;

  [[nodiscard]] wide_integer values() const { return wide_integer{1} << width; }
  [[nodiscard]] wide_integer lowest() const { return is_signed ? -values() / 2 : 0; }
  [[nodiscard]] wide_integer wrapped(wide_integer number) const {
    return ((number - lowest()) & (values() - 1)) + lowest();
  }
  [[nodiscard]] std::size_t end_byte() const { return (offset + width + 7) / 8; }

  [[nodiscard]] std::int64_t read(std::string_view value) const {
    wide_integer number = 0;
    for (auto bit = offset; bit < offset + width; ++bit)
      number = 2 * number + (bit / 8 < value.size() ? value[bit / 8] >> (7 - bit % 8) & 1 : 0);
    return static_cast<std::int64_t>(wrapped(number));
  }

  /// Returns the bytes of the value that the field touches, with the number written into them.
  [[nodiscard]] std::string written(std::string_view value, wide_integer number) const {
    std::string bytes{value.substr(offset / 8, end_byte() - offset / 8)};
    for (auto bit = offset % 8 + width; bit-- > offset % 8; number >>= 1) {
      const int mask = 0x80 >> bit % 8;
      bytes[bit / 8] = static_cast<char>((number & 1) != 0 ? bytes[bit / 8] | mask : bytes[bit / 8] & ~mask);
    }
    return bytes;
  }
};

struct field_operation {
  std::string verb;
  std::string overflow;
  bit_field target{};
  std::int64_t operand = 0;

  /// Returns nullopt if the operation fails because of an overflow.
  [[nodiscard]] std::optional<wide_integer> result_for(std::int64_t old) const {
    wide_integer exact = operand;
    if (verb == "incrby")
      exact += old;
    else if (!target.is_signed)
      exact = static_cast<std::uint64_t>(operand);
    if (overflow == "sat") return std::clamp(exact, target.lowest(), target.lowest() + target.values() - 1);
    if (overflow == "fail" && target.wrapped(exact) != exact) return std::nullopt;
    return target.wrapped(exact);
  }
};

bit_field bit_field_in(std::string_view type, std::string_view position) {
  constexpr std::string_view invalid_offset = "ERR bit offset is not an integer or out of range";
  const bool is_signed = type.starts_with('i');
  const auto width = is_signed || type.starts_with('u') ? to_integer(type.substr(1)).value_or(0) : 0;
  if (width < 1 || width > (is_signed ? 64 : 63))
    fail("ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.");
  const bool counts_fields = position.starts_with('#');
  const auto offset = wide_integer{counts_fields ? width : 1} *
                      count_in(position.substr(counts_fields ? 1 : 0), 0, invalid_offset);
  if (offset >> 32 != 0) fail(invalid_offset);
  return {is_signed, static_cast<std::size_t>(width), static_cast<std::size_t>(offset)};
}

std::vector<field_operation> field_operations_in(option_reader words) {
  std::vector<field_operation> operations;
  for (std::string overflow = "wrap"; !words.empty();) {
    const auto verb = lowered(words.next());
    if (verb == "overflow") {
      overflow = lowered(words.next());
      if (overflow != "wrap" && overflow != "sat" && overflow != "fail")
        fail("ERR Invalid OVERFLOW type specified");
      continue;
    }
    if (verb != "get" && verb != "set" && verb != "incrby") fail(syntax_error);
    const auto values = words.take(verb == "get" ? 2 : 3);
    const auto target = bit_field_in(values[0], values[1]);
    const auto operand = verb == "get" ? 0 : integer_in(values[2]);
    operations.push_back({verb, overflow, target, operand});
  }
  return operations;
}

/// Returns whether the string had to grow.
bool grow_string(execution& run, std::string_view key, std::size_t size) {
  const auto before = value_in(run.look(key)).size();
  if (size <= before) return false;
  if (size > run.limits.value_bytes_max) fail(run.too_long());
  if (!admits_generated_bytes(run, size - before)) fail(out_of_memory);
  run.keys().overwrite(key, size, {});
  return true;
}

template <bool OnlyReads>
void bitfield(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto key = arguments[0];
  const auto operations = field_operations_in(option_reader{arguments.subspan(1)});
  std::size_t size = 0;
  for (const auto& operation : operations)
    if (operation.verb != "get") size = std::max(size, operation.target.end_byte());
  if (OnlyReads && size > 0) fail("ERR BITFIELD_RO only supports the GET subcommand");
  bool has_changed = grow_string(run, key, size);
  run.walked += operations.size();
  reply.array(operations.size());
  for (const auto& operation : operations) {
    const auto value = value_in(run.look(key));
    const auto old = operation.target.read(value);
    const auto result =
        operation.verb == "get" ? std::optional<wide_integer>{old} : operation.result_for(old);
    if (result)
      reply.integer(operation.verb == "set" ? old : static_cast<std::int64_t>(*result));
    else
      reply.null();
    if (!result || *result == old) continue;
    run.keys().overwrite(key, operation.target.offset / 8, operation.target.written(value, *result));
    has_changed = true;
  }
  if (has_changed) run.notify('$', "setbit", key);
}

}  // namespace

command_rows bit_field_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"bitfield",    id{199}, write, -2, 1, 1, 1, true, true, "Reads and changes integers within a string", v3 | on_bits, bitfield<false>, nullptr, "RW access update variable_flags"},
    {"bitfield_ro", id{220}, read,  -2, 1, 1, 1, false, true, "Reads integers within a string", v3 | on_bits | fast, bitfield<true>, nullptr, "RO access"},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
