// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "row_view.hpp"

/// Rows leave a node in pages, so that the files of its engine never do. A page has whole rows in ascending
/// order, each as its name and its value with their lengths (u32).
namespace bulwark::consensus::rows {

struct row_page {
  std::string data{};
  std::optional<std::string> next{};  ///< The next page begins at this name, unless this is the last.
};

/// Reads rows until the page has `bytes_min`, which is above 0. It leaves out dropped rows, so the result
/// does not depend on how far a replica has erased them.
[[nodiscard]] row_page read_page(const row_view& view, row_range range, std::size_t bytes_min);

[[nodiscard]] bool is_page(std::string_view data);
/// @pre is_page(data)
void write_page(std::string_view data, row_batch& batch);

}  // namespace bulwark::consensus::rows
