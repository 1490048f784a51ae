// SPDX-License-Identifier: BSD-3-Clause
#include "record_encoder.hpp"

#include <span>

#include "core/workflows/journal_tail.hpp"
#include "workflow_messages.hpp"

namespace bulwark::consensus::workflows {

namespace {

/// Writes a record whose journal is already encoded.
class spliced_writer : public bulwark::detail::form_follower<spliced_writer, false> {
 public:
  spliced_writer(std::string& out, std::string_view entry_bytes) : out_{out}, entry_bytes_{entry_bytes} {}

  template <class T>
  bool plain(const T& value) {
    return plain_bytes::put(out_, value);
  }

  template <class T>
  bool elements(T& list, const form_part*) {
    return bulwark::detail::form_writer{out_, nullptr}.follow(list, nullptr);
  }

  bool elements(std::vector<journal_entry>& journal, const form_part*) {
    if (!plain_bytes::put_length(out_, journal.size())) return false;
    out_ += entry_bytes_;
    return true;
  }

  static bool pass_rest(const form_part&, std::size_t) { return true; }
  static bool is_over() { return false; }

 private:
  std::string& out_;
  std::string_view entry_bytes_;
};

void require_encoded(bool is_encoded) {
  if (!is_encoded) throw std::length_error{"the workflow cannot be serialized"};
}

}  // namespace

packed record_encoder::encode(const workflow_record& record) {
  const auto settled = settled_entries(record);
  if (settled < entries_) *this = {};
  for (; entries_ < settled; ++entries_)
    require_encoded(write_as(entry_bytes_, record.journal[entries_], nullptr));
  const auto settled_bytes = entry_bytes_.size();
  for (const auto& entry : std::span{record.journal}.subspan(settled))
    require_encoded(write_as(entry_bytes_, entry, nullptr));

  static const auto blank = pack(workflow_record{});
  constexpr std::size_t other_bytes_expected = 256;
  packed result{.form = blank.form, .schema = blank.schema};
  result.bytes.reserve(entry_bytes_.size() + record.input.size() + record.result.size() +
                       other_bytes_expected);
  require_encoded(
      spliced_writer{result.bytes, entry_bytes_}.follow(bulwark::detail::unlocked(record), nullptr));
  entry_bytes_.resize(settled_bytes);
  return result;
}

}  // namespace bulwark::consensus::workflows
