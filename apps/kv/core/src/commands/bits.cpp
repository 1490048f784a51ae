// SPDX-License-Identifier: BSD-3-Clause
#include <bit>

#include "eviction.hpp"
#include "execution.hpp"
#include "rows.hpp"

// These commands count, search and combine the bits of strings.
namespace bulwark::kv {

namespace {

/// Converts indexes of bytes or bits into positions of bits. Unlike in lists, an end before the beginning
/// selects the first unit.
rank_range bit_range(std::string_view value, index_range indexes, bool counts_bits) {
  const std::size_t unit = counts_bits ? 1 : 8;
  const auto units = value.size() * 8 / unit;
  indexes.last = std::max(indexes.last, -static_cast<std::int64_t>(units));
  const auto range = indexes.within(units);
  return {range.begin * unit, range.end * unit};
}

/// Returns the bits of the byte with this index that lie within the range.
std::uint8_t mask_within(rank_range bits, std::size_t byte) {
  unsigned mask = 0xff;
  if (bits.begin > 8 * byte) mask >>= bits.begin % 8;
  if (bits.end < 8 * byte + 8) mask &= 0xff00u >> bits.end % 8;
  return static_cast<std::uint8_t>(mask);
}

void bitcount(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto* found = run.read(arguments[0]);
  const auto value = value_in(found);
  rank_range bits{0, 8 * value.size()};
  if (found && arguments.size() > 1) {
    if (arguments.size() == 2 || arguments.size() > 4) fail(syntax_error);
    const index_range indexes{arguments[1], arguments[2]};
    if (indexes.last < indexes.first && indexes.first < 0) return reply.integer(0);
    bits = bit_range(value, indexes, arguments.size() == 4 && is_second_of(arguments[3], "byte", "bit"));
  }
  charge_generated_bytes(run, bits.size() / 8);
  std::int64_t count = 0;
  for (auto byte = bits.begin / 8; 8 * byte < bits.end; ++byte)
    count += std::popcount(static_cast<std::uint8_t>(value[byte] & mask_within(bits, byte)));
  reply.integer(count);
}

void bitpos(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto wanted = integer_in(arguments[1]);
  if (wanted != 0 && wanted != 1) fail("ERR The bit argument must be 1 or 0.");
  const auto* found = as_string(run.read(arguments[0]));
  if (!found) return reply.integer(wanted == 1 ? -1 : 0);
  if (arguments.size() > 5) fail(syntax_error);
  const auto value = found->value();
  index_range indexes{arguments.size() > 2 ? arguments[2] : "0", "-1"};
  const bool counts_bits = arguments.size() == 5 && is_second_of(arguments[4], "byte", "bit");
  const bool has_end = arguments.size() > 3;
  if (has_end) indexes.last = integer_in(arguments[3]);
  const auto bits = bit_range(value, indexes, counts_bits);
  charge_generated_bytes(run, bits.size() / 8);
  for (auto byte = bits.begin / 8; 8 * byte < bits.end; ++byte) {
    const auto matching =
        static_cast<std::uint8_t>((wanted == 1 ? value[byte] : ~value[byte]) & mask_within(bits, byte));
    if (matching != 0) return reply.integer(static_cast<std::int64_t>(8 * byte) + std::countl_zero(matching));
  }
  // Without an explicit end, the value counts as followed by zeros.
  reply.integer(wanted == 0 && !has_end && bits.size() > 0 ? 8 * std::ssize(value) : -1);
}

void combine_bytes(std::string& result, std::string operand, auto operation) {
  result.resize(std::max(result.size(), operand.size()));
  operand.resize(result.size());
  std::ranges::transform(result, operand, result.begin(), operation);
}

void bitop(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto operation = lowered(arguments[0]);
  if (operation != "and" && operation != "or" && operation != "xor" && operation != "not") fail(syntax_error);
  if (operation == "not" && arguments.size() > 3)
    fail("ERR BITOP NOT must be called with a single source key.");
  std::string result{value_in(run.read(arguments[2]))};
  if (operation == "not") std::ranges::transform(result, result.begin(), std::bit_not<char>{});
  for (const auto key : arguments.subspan(3)) {
    std::string operand{value_in(run.read(key))};
    if (operation == "and")
      combine_bytes(result, std::move(operand), std::bit_and<char>{});
    else if (operation == "or")
      combine_bytes(result, std::move(operand), std::bit_or<char>{});
    else
      combine_bytes(result, std::move(operand), std::bit_xor<char>{});
    charge_generated_bytes(run, result.size());
  }
  if (!admits_generated_bytes(run, result.size(), run.stored_bytes(arguments[1]))) fail(out_of_memory);
  reply.integer(std::ssize(result));
  if (result.empty()) {
    run.remove(arguments[1]);
    return;
  }
  run.keys().put(arguments[1], result);
  run.notify('$', "set", arguments[1]);
}

}  // namespace

command_rows bit_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"bitcount", id{196}, read,  -2, 1, 1, 1, false, false, "Counts the bits that are set", v3 | on_bits, bitcount, nullptr, "RO access"},
    {"bitpos",   id{197}, read,  -3, 1, 1, 1, false, false, "Returns the position of the first bit with a value", v3 | on_bits, bitpos, nullptr, "RO access"},
    {"bitop",    id{198}, write, -4, 2, -1, 1, true, false, "Stores a bitwise combination of strings", v3 | on_bits, bitop, nullptr, "OW update,RO access"},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
