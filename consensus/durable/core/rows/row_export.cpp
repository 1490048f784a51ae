// SPDX-License-Identifier: BSD-3-Clause
#include "row_export.hpp"

#include <algorithm>

#include "bulwark/actors/core/wire.hpp"
#include "reserved_rows.hpp"
#include "row_pages.hpp"

namespace bulwark::consensus::rows {

namespace {

constexpr std::string_view export_mark = "\xf9\xffrows/1";
/// A peer asks for the next piece or repeats its last request. The others absorb delayed requests.
constexpr std::size_t positions_per_peer = 8;

}  // namespace

std::optional<std::uint64_t> row_export::read_header(std::string_view piece) {
  if (piece.size() != header_bytes || !piece.starts_with(export_mark)) return std::nullopt;
  return wire_reader{piece.substr(export_mark.size())}.take<std::uint64_t>();
}

row_export::row_export(const snapshot_id& snapshot, std::shared_ptr<const row_view> rows, std::uint64_t nonce)
    : snapshot_{snapshot}, rows_{std::move(rows)}, header_{export_mark} {
  wire_writer{header_}.write(snapshot.total, nonce);
  measured_.add(header_);
}

void row_export::measure_rows(std::size_t piece_bytes) {
  auto page = read_page(*rows_, {*unmeasured_, std::string{all_names_end}}, piece_bytes);
  measured_.add(page.data);
  unmeasured_ = std::move(page.next);
}

snapshot_part row_export::read(node_id peer, std::uint64_t offset, std::size_t piece_bytes) {
  auto& known = positions_[peer];
  row_range rest{.to = std::string{all_names_end}};
  if (offset != rows_offset()) {
    const auto start = std::ranges::find(known, offset, &position::offset);
    if (start == known.end()) return {id(), 0, header_};
    rest.from = start->name;
  }
  auto page = read_page(*rows_, std::move(rest), piece_bytes);
  const auto end = offset + page.data.size();
  std::erase_if(known, [end](const position& earlier) { return earlier.offset == end; });
  if (page.next) known.push_back({end, *std::move(page.next)});
  if (known.size() > positions_per_peer) known.pop_front();
  return {id(), offset, std::move(page.data)};
}

}  // namespace bulwark::consensus::rows
