// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/wire.hpp"
#include "bulwark/consensus/partitioned_backup.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/rows/row_pages.hpp"
#include "core/rows/row_snapshot.hpp"
#include "storage/row_directory.hpp"

namespace bulwark::consensus {

namespace {

/// No command of the new cluster comes before this slot, whichever the backup has.
constexpr slot restored_rows_slot{1};

/// Fills the first database of a replica. It creates none unless it gets rows, or is finished.
class first_rows final : public rows::row_batch {
 public:
  explicit first_rows(const rows::row_location& location) : directory_{location} {}

  void put(std::string_view name, std::string_view value) override {
    constexpr std::size_t commit_bytes = 16u << 20;
    wire_writer{page_}.write(name, value);
    if (page_.size() >= commit_bytes) commit();
  }

  /// Each row of a backup is new, so there is nothing to erase.
  void erase(std::string_view /*name*/) override {}

  void finish() {
    rows::write_slot(*this, restored_rows_slot);
    commit();
  }

 private:
  void commit() {
    if (!database_) database_ = directory_.create_first();
    database_->commit([this](rows::row_batch& batch) { rows::write_page(page_, batch); });
    page_.clear();
  }

  rows::row_directory directory_;
  std::shared_ptr<rows::row_database> database_;
  std::string page_;
};

}  // namespace

void restore_backup(const backup_reader& read, snapshot_writer& snapshot,
                    const rows::row_location& location) {
  first_rows database{location};
  bool has_rows = false;
  const auto begin_with_rows = [&] {
    has_rows = true;
    snapshot.append(rows::row_snapshot_header(restored_rows_slot));
  };
  read_merged_backup(
      read, [&](std::string_view piece) { snapshot.append(piece); }, database, begin_with_rows);
  if (has_rows) database.finish();
  snapshot.seal();
}

}  // namespace bulwark::consensus
