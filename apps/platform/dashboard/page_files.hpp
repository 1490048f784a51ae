// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <span>
#include <string_view>

namespace bulwark::node {

struct page_file {
  std::string_view name;
  std::string_view contents;
};

/// Returns the files of dashboard/web/src, which cmake/embed_page.cmake embeds in the program.
[[nodiscard]] std::span<const page_file> page_files();

}  // namespace bulwark::node
