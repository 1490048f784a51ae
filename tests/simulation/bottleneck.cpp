// SPDX-License-Identifier: BSD-3-Clause
#include "bottleneck.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::test {

namespace {

/// A piece takes this long at most, which is how long a real link lets urgent messages wait.
constexpr std::uint64_t pieces_per_second = 50;
/// Work that takes no longer than this is done at once, which keeps ordinary worlds quick to simulate.
constexpr duration negligible_time = std::chrono::microseconds{10};

}  // namespace

duration bottleneck::time_for(std::size_t bytes) const {
  if (speed_.bytes_per_second == 0) return {};
  return duration{static_cast<duration::rep>(bytes * 1'000'000'000 / speed_.bytes_per_second)};
}

void bottleneck::add(std::size_t bytes, bool is_urgent, std::function<void()> on_done) {
  if (!is_serving_ && time_for(bytes) + speed_.time_per_item <= negligible_time) return on_done();
  (is_urgent ? urgent_ : ordinary_).push_back({bytes, std::move(on_done)});
  if (!std::exchange(is_serving_, true)) serve();
}

void bottleneck::serve() {
  auto& queue = urgent_.empty() ? ordinary_ : urgent_;
  is_serving_ = !queue.empty();
  if (!is_serving_) return;
  auto& left = queue.front().bytes_left;
  const auto piece =
      speed_.bytes_per_second == 0 ? left : std::min(left, 1 + speed_.bytes_per_second / pieces_per_second);
  left -= piece;
  if (left > 0) return after_(time_for(piece), [this] { serve(); });
  after_(time_for(piece) + speed_.time_per_item, [this, on_done = std::move(queue.front().on_done)] {
    on_done();
    serve();
  });
  queue.pop_front();
}

}  // namespace bulwark::test
