// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/state_pieces.hpp"

#include <utility>

namespace bulwark::consensus {
namespace {

class fixed_cursor final : public state_cursor {
 public:
  explicit fixed_cursor(std::shared_ptr<const bytes> content)
      : content_{std::move(content)}, rest_{*content_} {}

  bool next(std::size_t bytes_max, bytes& piece) override {
    const auto part = rest_.substr(0, bytes_max);
    piece += part;
    rest_.remove_prefix(part.size());
    return !rest_.empty();
  }

 private:
  const std::shared_ptr<const bytes> content_;
  std::string_view rest_;
};

}  // namespace

void cursor_chain::add(std::shared_ptr<const bytes> fixed) {
  add(std::make_unique<fixed_cursor>(std::move(fixed)));
}

bool cursor_chain::next(std::size_t bytes_max, bytes& piece) {
  const auto start = piece.size();
  while (!cursors_.empty() && piece.size() - start < bytes_max) {
    if (cursors_.front()->next(bytes_max - (piece.size() - start), piece)) break;
    cursors_.pop_front();
  }
  return !cursors_.empty();
}

bool fill_buffer(bytes& buffer, std::size_t size, std::string_view& piece) {
  if (buffer.size() >= size) return true;
  const auto part = piece.substr(0, size - buffer.size());
  buffer += part;
  piece.remove_prefix(part.size());
  return buffer.size() == size;
}

}  // namespace bulwark::consensus
