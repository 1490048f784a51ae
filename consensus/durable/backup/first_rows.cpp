// SPDX-License-Identifier: BSD-3-Clause
#include "backup/first_rows.hpp"

#include "bulwark/actors/core/wire.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/rows/row_pages.hpp"

namespace bulwark::consensus::partitions {

void first_rows::put(std::string_view name, std::string_view value) {
  wire_writer{page_}.write(name, value);
  if (page_.size() >= commit_bytes) commit();
}

void first_rows::commit() {
  if (!database_) database_ = directory_.create_first();
  database_->commit([this](rows::row_batch& batch) { rows::write_page(page_, batch); });
  std::string{}.swap(page_);
}

void first_rows::finish() {
  rows::write_slot(*this, rows::first_rows_slot);
  commit();
}

}  // namespace bulwark::consensus::partitions
