// SPDX-License-Identifier: BSD-3-Clause
#include "named_snapshot.hpp"

#include <utility>

#include "bulwark/consensus/core/state_pieces.hpp"
#include "bulwark/consensus/core/wire.hpp"

namespace bulwark::consensus {
namespace {

constexpr char named_states_mark = static_cast<char>(0xfd);
constexpr std::size_t measured_per_step = 1u << 20;
constexpr std::size_t name_length_bytes = sizeof(std::uint32_t);

/// The version is also the width of a size, in units of four bytes.
std::size_t size_width(std::uint8_t version) { return std::size_t{4} * version; }

class named_cursor final : public state_cursor {
 public:
  named_cursor(std::map<std::string, named_source> sources, std::uint64_t version_1_bytes_max)
      : sources_{std::move(sources)}, version_1_bytes_max_{version_1_bytes_max} {}

  bool next(std::size_t bytes_max, bytes& piece) override {
    if (sources_.empty()) return false;
    if (version_ == 0) {
      if (!measure()) return true;
      lay_out();
    }
    return output_.next(bytes_max, piece);
  }

 private:
  /// Does a bounded amount of work, and returns whether all sizes are known.
  bool measure() {
    scratch_.clear();
    for (auto& [name, source] : sources_) {
      if (!source.to_measure) continue;
      const auto before = scratch_.size();
      if (!source.to_measure->next(measured_per_step, scratch_)) source.to_measure.reset();
      source.size += scratch_.size() - before;
      if (source.to_measure || scratch_.size() >= measured_per_step) return false;
    }
    return true;
  }

  [[nodiscard]] std::uint64_t total_size(std::uint8_t version) const {
    std::uint64_t total = 0;
    for (const auto& [name, source] : sources_)
      total += name_length_bytes + name.size() + size_width(version) + source.size;
    return total;
  }

  [[nodiscard]] bytes encode_size(std::uint64_t size) const {
    bytes encoded;
    wire_writer{encoded}.put(size);
    encoded.resize(size_width(version_));
    return encoded;
  }

  void lay_out() {
    version_ = total_size(1) <= version_1_bytes_max_ ? 1 : 2;
    output_.add(bytes{named_states_mark, static_cast<char>(version_)} + encode_size(total_size(version_)));
    for (auto& [name, source] : sources_) {
      bytes header;
      wire_writer{header}.put_bytes(name);
      output_.add(header + encode_size(source.size));
      output_.add(std::move(source.content));
    }
  }

  std::map<std::string, named_source> sources_;
  const std::uint64_t version_1_bytes_max_;
  std::uint8_t version_ = 0;  ///< It is 0 while the states are measured.
  bytes scratch_;
  cursor_chain output_;
};

class named_restorer final : public state_restorer {
 public:
  named_restorer(restorer_by_name begin, std::unique_ptr<state_restorer> rest, std::function<void()> finished)
      : begin_{std::move(begin)}, rest_{std::move(rest)}, finished_{std::move(finished)} {}

  bool take(std::string_view piece) override {
    if (!has_header_ && !piece.empty() && !take_header(piece)) return false;
    auto entries = piece.substr(0, entries_left_);
    piece.remove_prefix(entries.size());
    entries_left_ -= entries.size();
    while (!entries.empty())
      if (!take_entry(entries)) return false;
    return piece.empty() || rest_->take(piece);
  }

  bool finish() override {
    if (entries_left_ > 0 || state_ || !buffer_.empty() || !rest_->finish()) return false;
    finished_();
    return true;
  }

 private:
  /// Decodes the size at the end of the buffer, and empties the buffer.
  std::uint64_t take_size() {
    auto encoded = buffer_.substr(buffer_.size() - size_width(version_));
    encoded.resize(sizeof(std::uint64_t));
    buffer_.clear();
    return wire_reader{encoded}.take<std::uint64_t>();
  }

  bool take_header(std::string_view& piece) {
    has_header_ =
        buffer_.empty() && !piece.starts_with(named_states_mark);  // Then there are no named states.
    if (has_header_ || !fill_buffer(buffer_, 2, piece)) return true;
    version_ = static_cast<std::uint8_t>(buffer_[1]);
    if (version_ != 1 && version_ != 2) return false;
    has_header_ = fill_buffer(buffer_, 2 + size_width(version_), piece);
    if (has_header_) entries_left_ = take_size();
    return true;
  }

  bool take_entry(std::string_view& piece) {
    if (!state_) {
      if (!fill_buffer(buffer_, name_length_bytes, piece)) return true;
      const auto name_size = wire_reader{buffer_}.take<std::uint32_t>();
      if (!fill_buffer(buffer_, name_length_bytes + name_size + size_width(version_), piece)) return true;
      state_ = begin_(buffer_.substr(name_length_bytes, name_size));
      state_left_ = take_size();
    }
    const auto part = piece.substr(0, state_left_);
    piece.remove_prefix(part.size());
    state_left_ -= part.size();
    if (!state_->take(part)) return false;
    return state_left_ > 0 || std::exchange(state_, nullptr)->finish();
  }

  const restorer_by_name begin_;
  const std::unique_ptr<state_restorer> rest_;
  const std::function<void()> finished_;
  std::unique_ptr<state_restorer> state_;
  bytes buffer_;
  bool has_header_ = false;
  std::uint8_t version_ = 0;
  std::uint64_t entries_left_ = 0;
  std::uint64_t state_left_ = 0;
};

}  // namespace

std::unique_ptr<state_cursor> save_named_states(std::map<std::string, named_source> sources,
                                                std::uint64_t version_1_bytes_max) {
  return std::make_unique<named_cursor>(std::move(sources), version_1_bytes_max);
}

std::unique_ptr<state_restorer> restore_named_states(restorer_by_name begin,
                                                     std::unique_ptr<state_restorer> rest,
                                                     std::function<void()> finished) {
  return std::make_unique<named_restorer>(std::move(begin), std::move(rest), std::move(finished));
}

}  // namespace bulwark::consensus
