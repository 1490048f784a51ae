// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "storage/row_directory.hpp"

namespace bulwark::consensus::partitions {

/// Fills the first database of a restored replica. It creates none unless it gets rows, or is finished.
class first_rows final : public rows::row_batch {
 public:
  static constexpr std::size_t commit_bytes = 16u << 20;

  explicit first_rows(const rows::row_location& location) : directory_{location} {}

  void put(std::string_view name, std::string_view value) override;
  /// Each row of a backup is new, so there is nothing to erase.
  void erase(std::string_view /*name*/) override {}

  [[nodiscard]] bool is_empty() const { return !database_ && page_.empty(); }
  [[nodiscard]] std::size_t waiting_bytes() const { return page_.size(); }
  void commit();
  void finish();

 private:
  rows::row_directory directory_;
  std::shared_ptr<rows::row_database> database_;
  std::string page_;
};

}  // namespace bulwark::consensus::partitions
