// SPDX-License-Identifier: BSD-3-Clause
#include "connection.hpp"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace bulwark::kv {

namespace {

// What a client may send while it is to close: closing on unread input would reset the connection, and the
// client could lose the last reply.
constexpr std::size_t linger_bytes_max = 16u << 20;

// While all clients together hold too much, who holds no more than this is spared: it is others who fill the
// memory.
constexpr std::size_t spared_bytes = 16 * 1024;

// A client that takes nothing for so long while it may send nothing does not read before it has sent all.
constexpr auto stall_time = std::chrono::seconds{1};

}  // namespace

connection::connection(std::shared_ptr<io_loop> loop, int socket, const channel_limits& limits,
                       std::shared_ptr<byte_budget> budget, std::unique_ptr<client_sink> sink,
                       std::function<void(connection*)> on_closed)
    : loop_{std::move(loop)},
      socket_{socket},
      limits_{limits},
      budget_{std::move(budget)},
      sink_{std::move(sink)},
      on_closed_{std::move(on_closed)} {}

connection::~connection() { budget_->give_back(held()); }

void connection::start() {
  sink_->opened(shared_from_this());
  await(&readiness::to_read, true);
}

void connection::drop() {
  const auto self = shared_from_this();  // the loop, or on_closed_, may hold the last reference
  {
    const std::lock_guard lock{mutex_};
    if (closed_) return;
    closed_ = true;
    loop_->forget(socket_);
    ::close(socket_);
  }
  sink_->closed();
  sink_.reset();
  on_closed_(this);
}

void connection::await(bool readiness::*way, bool is_wanted) {
  if (!sink_) return;  // dropped: the descriptor may be another's by now
  awaited_.*way = is_wanted;
  if (!loop_->watch(socket_, awaited_, shared_from_this())) drop();
}

void connection::on_ready(readiness what) {
  if (what.to_write) on_writable();
  if (what.to_read) on_readable();
}

// -- input: I/O thread ----------------------------------------------------------------------------

/// How much may be read now. If that is nothing, reading goes on by itself once it may.
std::size_t connection::room() {
  bool both_full = false;
  {
    const std::lock_guard lock{mutex_};
    if (closed_) return 0;
    if (finishing_) return io_loop::read_bytes;
    paused_ = unread_ >= limits_.input_bytes_max;
    if (!paused_) return std::min(io_loop::read_bytes, limits_.input_bytes_max - unread_);
    both_full = drain_wanted_;
  }
  if (both_full) watch_for_stall();
  return 0;
}

/// One read: others get their turn before the next.
void connection::on_readable() {
  const auto most = room();
  if (most == 0) return await(&readiness::to_read, false);
  const auto count = ::recv(socket_, loop_->scratch.data(), most, MSG_DONTWAIT);
  if (count >= 0)
    take(static_cast<std::size_t>(count));
  else if (errno != EAGAIN && errno != EINTR)
    drop();
}

/// Passes on what is in `scratch`; nothing there is the end of the input.
void connection::take(std::size_t size) {
  bool finishing = false;
  bool lingering = false;
  bool fits = true;
  {
    const std::lock_guard lock{mutex_};
    finishing = finishing_;
    lingering = lingering_;
    if (!finishing) {
      unread_ += size;
      heard_at_ = std::chrono::steady_clock::now();
      fits = budget_->take(size) || held() <= spared_bytes;
    }
  }
  if (size == 0) {
    input_ended_ = true;
    if (lingering) return drop();
    if (!finishing) sink_->input_ended();
    return await(&readiness::to_read, false);
  }
  if (!fits || (finishing && (discarded_ += size) > linger_bytes_max)) return drop();
  if (!finishing) sink_->received(std::string{loop_->scratch.data(), size});
}

void connection::consumed(std::size_t bytes) {
  const std::lock_guard lock{mutex_};
  unread_ -= bytes;
  budget_->give_back(bytes);
  // Not later: the session may wait for the rest of a command that fills all but this room.
  if (!paused_ || closed_ || unread_ >= limits_.input_bytes_max) return;
  paused_ = false;
  post([](connection& self) { self.resume_reading(); });
}

void connection::resume_reading() {
  if (!input_ended_) await(&readiness::to_read, true);
}

// -- output: any thread ---------------------------------------------------------------------------

/// How much the socket took. @pre mutex_ is held and !closed_
std::size_t connection::write_some(std::string_view data, int flags) {
  std::size_t done = 0;
  while (done < data.size()) {
    const auto count =
        ::send(socket_, data.data() + done, data.size() - done, MSG_DONTWAIT | MSG_NOSIGNAL | flags);
    if (count >= 0) {
      done += static_cast<std::size_t>(count);
    } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
      break;
    } else if (errno != EINTR) {
      if (!broken_) post([](connection& self) { self.drop(); });
      broken_ = true;
      return data.size();  // nobody will read it
    }
  }
  return done;
}

void connection::send(std::string_view data) {
  const std::lock_guard lock{mutex_};
  if (!closed_ && !broken_ && !finishing_) put(data, 0);
}

/// @pre mutex_ is held and !closed_
void connection::put(std::string_view data, int flags) {
  if (sent_ == unsent_.size()) data.remove_prefix(write_some(data, flags));
  if (data.empty()) return;
  if (sent_ > unsent_.size() / 2) {
    unsent_.erase(0, sent_);
    sent_ = 0;
  }
  unsent_.append(data);
  const bool fits = budget_->take(data.size()) || held() <= spared_bytes;
  if (!fits || unsent_.size() - sent_ > limits_.output_bytes_max) {
    broken_ = true;
    post([](connection& self) { self.drop(); });
  } else if (!writing_) {
    writing_ = true;
    post([](connection& self) { self.await(&readiness::to_write, true); });
  }
}

bool connection::must_pause() {
  const std::lock_guard lock{mutex_};
  drain_wanted_ = !closed_ && !stalled_ && unsent_.size() - sent_ >= limits_.output_bytes_pause;
  if (drain_wanted_ && paused_) post([](connection& self) { self.watch_for_stall(); });
  return drain_wanted_;
}

/// Bytes that the socket took and the client has not acknowledged: the kernel calls for more only once a
/// third of its buffer is free, which takes a slow reader seconds. @pre mutex_ is held and !closed_
int connection::on_its_way() {
  int bytes = 0;
  ::ioctl(socket_, SIOCOUTQ, &bytes);
  return bytes;
}

/// Neither way goes on before the client reads. One that sends all before it does would wait for ever, so its
/// replies are let grow; whoever reads, however slowly, is waited for. I/O thread.
void connection::watch_for_stall() {
  if (watches_) return;
  {
    const std::lock_guard lock{mutex_};
    if (closed_) return;
    takes_some_ = false;
    queued_ = on_its_way();
  }
  watches_ = true;
  after(stall_time, [](connection& self) { self.look_for_stall(); });
}

void connection::look_for_stall() {
  watches_ = false;
  bool takes_some = false;
  {
    const std::lock_guard lock{mutex_};
    if (closed_ || !paused_ || !drain_wanted_) return;
    takes_some = takes_some_ || on_its_way() < queued_;
    stalled_ = !takes_some;
    drain_wanted_ = takes_some;
  }
  takes_some ? watch_for_stall() : sink_->drained();
}

void connection::on_writable() {
  bool drained = false;
  bool is_all_sent = false;
  {
    const std::lock_guard lock{mutex_};
    if (closed_ || broken_) return;
    const auto count = write_some(std::string_view{unsent_}.substr(sent_));
    sent_ += count;
    if (count > 0) {
      takes_some_ = true;
      stalled_ = false;
    }
    budget_->give_back(count);
    const auto left = unsent_.size() - sent_;
    drained = drain_wanted_ && left < limits_.output_bytes_pause;
    if (drained) drain_wanted_ = false;
    is_all_sent = left == 0;
    if (is_all_sent) {
      writing_ = false;
      sent_ = 0;
      std::string{}.swap(unsent_);  // an assignment would keep its memory
      if (finishing_ && !broken_) post([](connection& self) { self.linger(); });
    }
  }
  if (drained) sink_->drained();
  if (is_all_sent) await(&readiness::to_write, false);
}

}  // namespace bulwark::kv
