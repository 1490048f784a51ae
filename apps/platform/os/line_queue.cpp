// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/line_queue.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::cluster {

void line_queue::push(std::string_view text) {
  while (!text.empty()) {
    const bool starts_line =
        lines_.empty() || lines_.back().ends_with('\n') || lines_.back().size() >= line_bytes_max;
    if (starts_line) lines_.emplace_back();
    auto& line = lines_.back();
    const auto end = text.find('\n');
    const auto line_bytes = end == std::string_view::npos ? text.size() : end + 1;
    const auto copied = std::min(line_bytes, line_bytes_max - line.size());
    line += text.substr(0, copied);
    bytes_ += copied;
    text.remove_prefix(copied);
    drop_oldest();
  }
}

/// Never drops a partly written line or the newest line.
void line_queue::drop_oldest() {
  const std::size_t oldest = written_ > 0 ? 1 : 0;
  while (bytes_ > bytes_max_ && lines_.size() > oldest + 1) {
    const auto dropped = lines_.begin() + static_cast<std::ptrdiff_t>(oldest);
    bytes_ -= dropped->size();
    ++lost_;
    lines_.erase(dropped);
  }
}

std::string_view line_queue::front() {
  if (written_ == 0 && lost_ > 0) {
    auto line = describe_loss_(std::exchange(lost_, 0));
    bytes_ += line.size();
    lines_.push_front(std::move(line));
  }
  return lines_.empty() ? std::string_view{} : std::string_view{lines_.front()}.substr(written_);
}

void line_queue::pop(std::size_t bytes) {
  written_ += bytes;
  if (lines_.empty() || written_ < lines_.front().size()) return;
  bytes_ -= lines_.front().size();
  written_ = 0;
  lines_.pop_front();
}

}  // namespace bulwark::cluster
