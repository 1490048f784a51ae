// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <utility>
#include <vector>

#include "execution.hpp"
#include "rows.hpp"

namespace bulwark::kv {

namespace {

/// The largest table that LCS computes. It takes some ten milliseconds.
constexpr std::size_t cells_max = 4u << 20;

/// A run of bytes that are consecutive in both values.
struct common_run {
  std::size_t first, second, size;
};

/// Returns the runs in reverse order.
std::vector<common_run> common_runs(std::string_view a, std::string_view b) {
  std::vector<std::uint16_t> longest((a.size() + 1) * (b.size() + 1));
  const auto cell = [&](std::size_t i, std::size_t j) -> auto& { return longest[i * (b.size() + 1) + j]; };
  for (std::size_t i = 1; i <= a.size(); ++i)
    for (std::size_t j = 1; j <= b.size(); ++j)
      cell(i, j) = a[i - 1] == b[j - 1] ? static_cast<std::uint16_t>(cell(i - 1, j - 1) + 1)
                                        : std::max(cell(i - 1, j), cell(i, j - 1));
  std::vector<common_run> runs;
  for (auto i = a.size(), j = b.size(); i > 0 && j > 0;) {
    if (a[i - 1] != b[j - 1]) {
      if (cell(i - 1, j) > cell(i, j - 1)) {
        --i;
      } else {
        --j;
      }
      continue;
    }
    if (runs.empty() || runs.back().first != i || runs.back().second != j) runs.push_back({i, j, 0});
    runs.back() = {--i, --j, runs.back().size + 1};
  }
  return runs;
}

void reply_runs(std::vector<common_run> runs, std::int64_t shortest, bool with_sizes, reply_builder& reply) {
  std::erase_if(runs, [&](const common_run& match) { return std::cmp_less(match.size, shortest); });
  reply.array(runs.size());
  for (const auto& match : runs) {
    reply.array(with_sizes ? 3 : 2);
    for (const auto from : {match.first, match.second}) {
      reply.array(2);
      reply.integer(static_cast<std::int64_t>(from));
      reply.integer(static_cast<std::int64_t>(from + match.size - 1));
    }
    if (with_sizes) reply.integer(static_cast<std::int64_t>(match.size));
  }
}

void lcs(execution& run, arguments_view arguments, reply_builder& reply) {
  for (const auto key : arguments.first(2))
    if (const auto* found = run.selected().look(key); found && found->elements() && run.look(key))
      fail("ERR The specified keys must contain string values");
  const auto options = arguments.subspan(2);
  std::optional<std::int64_t> shortest = 0;
  for (std::size_t at = 0; at < options.size(); ++at) {
    const auto name = lowered(options[at]);
    if (name == "len" || name == "idx" || name == "withmatchlen") continue;
    if (name != "minmatchlen" || ++at == options.size()) return reply.error(syntax_error);
    if (!(shortest = to_integer(options[at]))) return reply.error(not_an_integer);
  }
  if (has_word(options, "len") && has_word(options, "idx"))
    return reply.error("ERR If you want both the length and indexes, please just use IDX.");
  const auto a = value_in(run.read(arguments[0])), b = value_in(run.read(arguments[1]));
  if (a.size() * b.size() > cells_max)
    return reply.error(run.limit_error("ERR the product of both lengths must be at most 4194304"));
  run.traverse(a.size() * b.size() / 16);
  const auto runs = common_runs(a, b);
  std::string common;
  for (const auto& match : runs) common.insert(0, a.substr(match.first, match.size));
  if (!has_word(options, "idx")) {
    if (has_word(options, "len")) return reply.integer(std::ssize(common));
    return reply.bulk(common);
  }
  reply.map(2);
  reply.bulk("matches");
  reply_runs(runs, *shortest, has_word(options, "withmatchlen"), reply);
  reply.bulk("len");
  reply.integer(std::ssize(common));
}

}  // namespace

command_rows subsequence_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"lcs", id{80}, read, -3, 1, 2, 1, false, true, "Returns the longest common subsequence of two values", extended | on_strings | lengthy, lcs},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
