// SPDX-License-Identifier: BSD-3-Clause
#include "unclaimed_state.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/consensus/core/state_pieces.hpp"
#include "bulwark/consensus/core/wire.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::string_view backlog_mark =
    "\xff\xff\xff\xff"
    "bwun";
constexpr std::size_t backlog_header_bytes = 16;
constexpr std::size_t unclaimed_chunk_bytes = 1u << 20;

std::uint64_t size_in_header(std::string_view header) {
  return wire_reader{header.substr(backlog_mark.size())}.take<std::uint64_t>();
}

class claiming_restorer final : public state_restorer {
 public:
  explicit claiming_restorer(state_machine& machine) : machine_{machine} {}

  bool take(std::string_view piece) override {
    if (header_.size() < backlog_header_bytes) {
      if (!fill_buffer(header_, backlog_header_bytes, piece)) return true;
      if (!start()) return false;
    }
    if (!has_commands_) return saved_->take(piece);
    if (saved_) {
      const auto part = piece.substr(0, saved_left_);
      piece.remove_prefix(part.size());
      saved_left_ -= part.size();
      if (!saved_->take(part)) return false;
      if (saved_left_ == 0 && !std::exchange(saved_, nullptr)->finish()) return false;
    }
    replay(piece);
    return true;
  }

  bool finish() override {
    if (header_.size() < backlog_header_bytes && !start()) return false;
    if (has_commands_) return !saved_ && length_.empty();
    return saved_->finish();
  }

 private:
  bool start() {
    has_commands_ = header_.size() == backlog_header_bytes && header_.starts_with(backlog_mark);
    if (has_commands_ && size_in_header(header_) == 0) return true;
    saved_ = machine_.begin_restore();
    if (!has_commands_) return saved_->take(header_);
    saved_left_ = size_in_header(header_) - 1;
    return true;
  }

  void replay(std::string_view piece) {
    while (fill_buffer(length_, sizeof(std::uint32_t), piece) &&
           fill_buffer(command_, wire_reader{length_}.take<std::uint32_t>(), piece)) {
      machine_.apply(command_);
      length_.clear();
      command_.clear();
    }
  }

  state_machine& machine_;
  std::unique_ptr<state_restorer> saved_;
  std::uint64_t saved_left_ = 0;
  bool has_commands_ = false;
  bytes header_, length_, command_;
};

}  // namespace

class unclaimed_state::restorer final : public state_restorer {
 public:
  explicit restorer(unclaimed_state& state) : state_{state} {}

  bool take(std::string_view piece) override {
    state_.append(piece);
    fill_buffer(header_, backlog_header_bytes, piece);
    return true;
  }

  bool finish() override {
    state_.was_restored_ = true;
    state_.has_commands_ = header_.starts_with(backlog_mark);
    state_.saved_bytes_ = state_.total_bytes_;
    if (state_.has_commands_) state_.saved_bytes_ = std::min(size_in_header(header_), state_.total_bytes_);
    return true;
  }

 private:
  unclaimed_state& state_;
  bytes header_;
};

std::unique_ptr<state_restorer> unclaimed_state::begin_restore() { return std::make_unique<restorer>(*this); }

void unclaimed_state::append(std::string_view content) {
  total_bytes_ += content.size();
  while (fill_buffer(last_chunk_, unclaimed_chunk_bytes, content)) {
    chunks_.push_back(std::make_shared<const bytes>(last_chunk_));
    last_chunk_.clear();
  }
}

void unclaimed_state::add_command(std::string_view command) {
  if (!std::exchange(has_commands_, true)) {
    bytes header{backlog_mark};
    wire_writer{header}.put<std::uint64_t>(was_restored_ ? saved_bytes_ + 1 : 0);
    chunks_.push_front(std::make_shared<const bytes>(std::move(header)));
  }
  bytes entry;
  wire_writer{entry}.put_bytes(command);
  append(entry);
}

std::unique_ptr<state_cursor> unclaimed_state::begin_save() const {
  auto chain = std::make_unique<cursor_chain>();
  for (const auto& chunk : chunks_) chain->add(chunk);
  chain->add(last_chunk_);
  return chain;
}

std::unique_ptr<state_restorer> begin_claim(state_machine& machine) {
  return std::make_unique<claiming_restorer>(machine);
}

}  // namespace bulwark::consensus
