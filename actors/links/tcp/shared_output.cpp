// SPDX-License-Identifier: BSD-3-Clause
#include "shared_output.hpp"

#include <algorithm>

#include "tcp_dial.hpp"

namespace bulwark {

bool shared_output::write(std::string_view frame) {
  const std::lock_guard guard{mutex_};
  if (is_closed_) return false;
  if (is_left_ || !backlog_.empty()) {
    backlog_.insert(backlog_.end(), frame.begin(), frame.end());
    return true;
  }
  const auto sent = frame.size() <= quick_bytes_max ? send_some(socket_, frame) : 0;
  if (sent < 0) return false;  // the network's thread will find out, too, and end the connection
  const auto rest = frame.substr(static_cast<std::size_t>(sent));
  if (rest.empty()) return true;
  backlog_.assign(rest.begin(), rest.end());
  rest_is_left_();
  return true;
}

template <class Byte>
bool shared_output::write_out(std::vector<Byte>& own) {
  const std::lock_guard guard{mutex_};
  const auto send_of = [this](const auto& bytes) -> std::ptrdiff_t {
    if (bytes.empty()) return 0;
    return std::max<std::ptrdiff_t>(
        0, send_some(socket_, {reinterpret_cast<const char*>(bytes.data()), bytes.size()}));
  };
  // The backlog goes first: it may begin within a frame. Behind what is left it begins with a whole one.
  const auto* const first = reinterpret_cast<const Byte*>(backlog_.data());
  const bool is_alone = !is_left_ && own.empty();  // then it needs no copy
  const auto sent = is_alone ? send_of(backlog_) : 0;
  own.insert(is_left_ ? own.end() : own.begin(), first + sent, first + backlog_.size());
  backlog_.clear();
  if (is_left_) return true;
  if (!is_alone) own.erase(own.begin(), own.begin() + send_of(own));
  is_left_ = !own.empty();
  return is_left_;
}

template bool shared_output::write_out(std::vector<char>&);
template bool shared_output::write_out(std::vector<std::byte>&);

void shared_output::resume() {
  const std::lock_guard guard{mutex_};
  is_left_ = false;
}

void shared_output::close() {
  const std::lock_guard guard{mutex_};
  is_closed_ = true;
}

bool shared_output::is_closed() const {
  const std::lock_guard guard{mutex_};
  return is_closed_;
}

}  // namespace bulwark
