// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "saved_entry.hpp"

namespace bulwark::kv {

/// Restores saved keys, one string or element at a time.
class entry_restorer {
 public:
  enum class result { needs_input, invalid, has_progressed, has_restored_key };

  /// Removes from `input` what it has read.
  result read(std::string_view& input, keyspace& into) {
    wire_reader in{input};
    std::string_view text;
    if (elements_) {
      if (!in.get_bytes(text)) return result::needs_input;
      auto& sequence = elements_->ordered.size() < ordered_size_ ? elements_->ordered : elements_->index;
      sequence.push_back(text);
    } else {
      if (!get_entry(in, version_of(into), text, entry_)) return result::needs_input;
      if (!is_valid_entry(entry_)) return result::invalid;
      key_ = text;
      if (entry_.kind != value_kind::string) begin_collection();
    }
    input.remove_prefix(input.size() - in.left());
    if (elements_ && (elements_->ordered.size() < ordered_size_ || elements_->index.size() < index_size_))
      return result::has_progressed;
    entry_.elements = std::exchange(elements_, nullptr);
    return into.restore_entry(key_, std::exchange(entry_, {})) ? result::has_restored_key : result::invalid;
  }

 private:
  void begin_collection() {
    elements_ = std::make_shared<collection>();
    ordered_size_ = from_big_endian(entry_.value);
    index_size_ = from_big_endian(bytes_after(entry_.value, 8));
  }

  std::string key_;
  keyspace::entry entry_;
  std::shared_ptr<collection> elements_;  ///< It is null between keys.
  std::uint64_t ordered_size_ = 0, index_size_ = 0;
};

}  // namespace bulwark::kv
