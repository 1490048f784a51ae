// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "format.hpp"

/// Redis packs small collections, and the parts of large ones, into strings of these formats.
namespace bulwark::kv::rdb {

/// These return integers as decimal text, and throw format_error.
[[nodiscard]] std::vector<std::string> read_listpack(std::string block, dialect source);
[[nodiscard]] std::vector<std::string> read_ziplist(std::string block);
[[nodiscard]] std::vector<std::string> read_intset(std::string block);

class listpack_writer {
 public:
  void add(std::string_view text);
  void add(std::uint64_t number);
  [[nodiscard]] std::size_t size() const { return count_; }
  [[nodiscard]] std::string block() const;

 private:
  void finish_item(std::size_t begin);

  std::string items_;
  std::size_t count_ = 0;
};

}  // namespace bulwark::kv::rdb
