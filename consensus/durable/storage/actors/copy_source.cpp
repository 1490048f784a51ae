// SPDX-License-Identifier: BSD-3-Clause
#include "copy_source.hpp"

#include "bulwark/consensus/crc32c.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/rows/row_pages.hpp"

namespace bulwark::consensus::rows {

namespace {

constexpr std::size_t open_copies_max = 4;
constexpr duration copy_idle_max = std::chrono::seconds{60};

}  // namespace

void copy_source::try_begin(const storage_wire::read_copy& request) {
  auto& pending = *calls_.context().pending;
  if (copies_.size() >= open_copies_max || !pending.loss().empty()) return;
  auto stored = pending.stored();
  if (stored.at < std::max(slot{request.slot_min}, slot{1})) return pending.commit_soon();
  copies_.try_emplace(request.copy, open_copy{std::move(stored.rows)});
}

void copy_source::read(const storage_wire::read_copy& request,
                       const std::function<void(storage_wire::copy_page)>& reply) {
  if (request.from.empty()) try_begin(request);
  const auto found = copies_.find(request.copy);
  if (found == copies_.end() || std::exchange(found->second.is_reading, true)) return reply({});
  const auto result = std::make_shared<storage_wire::copy_page>();
  const auto read_rows = [result, view = found->second.rows, from = request.from](row_context& context) {
    auto page = read_page(*view, {from, std::string{all_names_end}}, context.settings.copy_page_bytes);
    const auto checksum = crc32c(page.data);
    *result = {true, std::move(page.data), checksum, page.next.value_or("")};
  };
  calls_.run(read_rows, [this, result, reply, found] {
    found->second.is_reading = false;
    found->second.last_read = calls_.now();
    if (result->next.empty()) end(found->first);
    reply(std::move(*result));
  });
}

void copy_source::expire() {
  for (auto entry = copies_.begin(); entry != copies_.end();) {
    const auto& [id, copy] = *entry++;
    if (!copy.is_reading && calls_.now() - copy.last_read >= copy_idle_max) end(id);
  }
}

void copy_source::end(std::uint64_t copy) { calls_.release(std::move(copies_.extract(copy).mapped().rows)); }

}  // namespace bulwark::consensus::rows
