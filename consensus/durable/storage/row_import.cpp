// SPDX-License-Identifier: BSD-3-Clause
#include "row_import.hpp"

#include "core/rows/row_pages.hpp"

namespace bulwark::consensus::rows {

namespace {

/// Damage in the spare says nothing about the current database, so it must not keep the replica from
/// starting.
void work_on_spare(const std::function<void()>& action) try { action(); } catch (const log_failure& failure) {
  if (failure.code() != log_error::damaged) throw;
  throw log_failure{log_error::failed, failure.what(), failure.cause(), failure.directory()};
} catch (const damaged_row& damage) {
  throw log_failure{log_error::failed,
                    std::string{"the rows that a peer has sent are unusable: "} + damage.what()};
}

}  // namespace

void row_import::add(std::string_view page) {
  if (pages_.size() >= commit_bytes_) work_on_spare([this] { commit(); });
  pages_ += page;
}

void row_import::install() {
  work_on_spare([this] {
    commit();
    target_->install(spare_);
  });
}

void row_import::repair() {
  work_on_spare([this] {
    commit();
    target_->repair(spare_);
  });
}

void row_import::commit() {
  if (!spare_) spare_ = target_->directory().create_spare();
  spare_->commit([this](row_batch& batch) { write_page(pages_, batch); });
  pages_.clear();
}

}  // namespace bulwark::consensus::rows
