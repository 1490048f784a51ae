// SPDX-License-Identifier: BSD-3-Clause
#include "backup_frames.hpp"

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/consensus/core/state_pieces.hpp"
#include "row_pages.hpp"

namespace bulwark::consensus::rows {

namespace {

constexpr std::string_view framed_backup_mark =
    "\xf9"
    "bwrows1";
constexpr char state_frame = 's', rows_frame = 'r';
constexpr std::size_t backup_frame_header_bytes = 5;

bytes make_frame(char kind, std::string_view data) {
  bytes frame(1, kind);
  wire_writer{frame}.put_bytes(data);
  return frame;
}

class framing_cursor final : public state_cursor {
 public:
  explicit framing_cursor(std::unique_ptr<state_cursor> state) : state_{std::move(state)} {}

  bool next(std::size_t bytes_max, bytes& piece) override {
    if (state_ && pending_.size() < bytes_max) {
      bytes data;
      if (!state_->next(bytes_max, data)) state_.reset();
      if (!data.empty()) pending_ += make_frame(state_frame, data);
    }
    piece.append(pending_, 0, bytes_max);
    pending_.erase(0, bytes_max);
    return state_ || !pending_.empty();
  }

 private:
  std::unique_ptr<state_cursor> state_;
  bytes pending_{framed_backup_mark};
};

}  // namespace

std::unique_ptr<state_cursor> frame_state(std::unique_ptr<state_cursor> state) {
  return state ? std::make_unique<framing_cursor>(std::move(state)) : nullptr;
}

bytes frame_rows(std::string_view page) { return make_frame(rows_frame, page); }

bool backup_splitter::take(std::string_view piece) {
  if (mark_.size() < framed_backup_mark.size()) {
    if (!fill_buffer(mark_, framed_backup_mark.size(), piece)) return true;
    if (mark_ == framed_backup_mark) {
      sink_.on_has_rows();
    } else {
      sink_.on_state(mark_);
    }
  }
  if (mark_ != framed_backup_mark) {
    sink_.on_state(piece);
    return true;
  }
  while (fill_buffer(frame_header_, backup_frame_header_bytes, piece) &&
         fill_buffer(frame_, wire_reader{std::string_view{frame_header_}.substr(1)}.take<std::uint32_t>(),
                     piece))
    if (!pass_frame_on()) return false;
  return true;
}

bool backup_splitter::pass_frame_on() {
  if (frame_header_.front() == state_frame && !is_past_state_) {
    sink_.on_state(frame_);
  } else if (frame_header_.front() == rows_frame && is_page(frame_)) {
    is_past_state_ = true;
    sink_.on_rows(frame_);
  } else {
    return false;
  }
  frame_header_.clear();
  frame_.clear();
  return true;
}

bool backup_splitter::finish() {
  if (mark_.size() < framed_backup_mark.size()) sink_.on_state(mark_);
  return frame_header_.empty();
}

}  // namespace bulwark::consensus::rows
