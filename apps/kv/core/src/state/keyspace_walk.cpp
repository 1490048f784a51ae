// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/keyspace_walk.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/consensus/core/wire.hpp"
#include "saved_entry.hpp"

namespace bulwark::kv {

namespace {

/// A key that was made since costs no bytes, but time: it counts as so many.
constexpr std::size_t passed_over_bytes = 64;

}  // namespace

keyspace_walk::keyspace_walk(const keyspace& of) : of_{&of}, version_{version_of(of)} {
  wire_writer{ready_}.write(of.revision(), static_cast<std::uint64_t>(of.size()));
}

bool keyspace_walk::lacks(std::string_view key) const {
  return !at_end_ && (!position_ || key > *position_) && !aside_.contains(key);
}

void keyspace_walk::set_aside(std::string_view key, const keyspace::entry* old) {
  if (lacks(key)) aside_.emplace(key, old ? std::optional{*old} : std::nullopt);
}

void keyspace_walk::write_ready(std::size_t enough) {
  const auto& entries = of_->it_.by_key;
  auto where = entries.seek([this](const record& one) { return position_ && one.key() <= *position_; });
  std::size_t passed_over = 0;
  for (; ready_.size() + passed_over < enough && !at_end_;) {
    const auto* now = entries.at(where);
    if (unfinished_) {
      write_elements(enough);
    } else if (aside_.empty() && !now) {
      at_end_ = true;
    } else if (!aside_.empty() && (!now || aside_.begin()->first <= now->key())) {
      auto old = aside_.extract(aside_.begin());
      if (now && old.key() == now->key()) where = entries.after(where);
      if (old.mapped())
        begin_entry(old.key(), *old.mapped());
      else
        passed_over += passed_over_bytes;
      position_ = std::move(old.key());
    } else {
      if (now->elements())
        begin_entry(now->key(), copy_of(*now));
      else
        put_entry(ready_, version_, *now);
      position_ = now->key();
      where = entries.after(where);
    }
  }
}

bool keyspace_walk::next(std::size_t bytes_max, std::string& out) {
  if (given_ == ready_.size()) {
    ready_.clear();
    given_ = 0;
    write_ready(bytes_max);
  } else if (ready_.size() - given_ < bytes_max && ready_.size() < 2 * bytes_max) {
    write_ready(given_ + bytes_max);
  }
  const auto size = std::min(bytes_max, ready_.size() - given_);
  out.append(ready_, given_, size);
  given_ += size;
  return !at_end_ || given_ < ready_.size();
}

void keyspace_walk::begin_entry(std::string_view key, const keyspace::entry& entry) {
  put_entry(ready_, version_, key, entry);
  unfinished_ = entry.elements;
  elements_written_ = 0;
}

void keyspace_walk::write_elements(std::size_t enough) {
  std::size_t preceding = 0;
  for (const auto* sequence : {&unfinished_->ordered, &unfinished_->index}) {
    for (const auto element : sequence->slice(sequence->ranks().skip(elements_written_ - preceding))) {
      if (ready_.size() >= enough) return;
      wire_writer{ready_}.put_bytes(element);
      ++elements_written_;
    }
    preceding += sequence->size();
  }
  unfinished_.reset();
}

std::optional<std::pair<std::string, std::optional<keyspace::entry>>> keyspace_walk::next_entry() {
  const auto& entries = of_->it_.by_key;
  const auto* current =
      entries.at(entries.seek([this](const record& item) { return position_ && item.key() <= *position_; }));
  at_end_ |= aside_.empty() && !current;
  if (at_end_) return std::nullopt;
  if (current && (aside_.empty() || current->key() < aside_.begin()->first)) {
    position_ = current->key();
    return std::pair{*position_, copy_of(*current)};
  }
  auto old = aside_.extract(aside_.begin());
  position_ = old.key();
  return std::pair{*position_, std::move(old.mapped())};
}

}  // namespace bulwark::kv
