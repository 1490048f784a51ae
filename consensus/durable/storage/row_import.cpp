// SPDX-License-Identifier: BSD-3-Clause
#include "row_import.hpp"

#include "core/rows/row_pages.hpp"

namespace bulwark::consensus::rows {

void row_import::add(std::string_view page) {
  if (pages_.size() >= commit_bytes_) commit();
  pages_ += page;
}

void row_import::install() {
  commit();
  target_->install(spare_);
}

void row_import::commit() {
  if (!spare_) spare_ = target_->directory().create_spare();
  spare_->commit([this](row_batch& batch) { write_page(pages_, batch); });
  pages_.clear();
}

}  // namespace bulwark::consensus::rows
