// SPDX-License-Identifier: BSD-3-Clause
#include "connection.hpp"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace bulwark::kv {

namespace {

namespace asio = boost::asio;

// What a client may send while it is to close: closing on unread input would reset the connection, and the
// client could lose the last reply.
constexpr std::size_t linger_bytes_max = 16u << 20;

// While all clients together hold too much, who holds no more than this is spared: it is others who fill the
// memory.
constexpr std::size_t spared_bytes = 16 * 1024;

// A client that takes nothing for so long while it may send nothing does not read before it has sent all.
constexpr auto stall_time = std::chrono::seconds{1};

// Others get their turn after so many reads.
constexpr int reads_per_turn = 4;

}  // namespace

connection::connection(std::shared_ptr<io_loop> loop, socket stream, const channel_limits& limits,
                       std::shared_ptr<byte_budget> budget, std::unique_ptr<client_sink> sink,
                       std::function<void(connection*)> on_closed)
    : loop_{std::move(loop)},
      socket_{std::move(stream)},
      limits_{limits},
      budget_{std::move(budget)},
      sink_{std::move(sink)},
      on_closed_{std::move(on_closed)} {}

connection::~connection() { budget_->give_back(held()); }

void connection::start() {
  sink_->opened(shared_from_this());
  wait_readable();
}

void connection::drop() {
  {
    const std::lock_guard lock{mutex_};
    if (closed_) return;
    closed_ = true;
    boost::system::error_code ignored;
    socket_.close(ignored);
  }
  if (timer_) timer_->cancel();
  if (watch_) watch_->cancel();
  const auto self = shared_from_this();  // on_closed_ may hold the last reference
  sink_->closed();
  sink_.reset();
  on_closed_(this);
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

/// Waits by reading the beginning: for a mere wait, asio would ask the kernel anew each time.
void connection::wait_readable() {
  const auto most = std::min(room(), beginning_.size());
  if (most == 0) return;
  reading_ = true;
  socket_.async_read_some(
      asio::buffer(beginning_, most),
      [self = shared_from_this(), most](const boost::system::error_code& failed, std::size_t size) {
        self->reading_ = false;
        if (failed == asio::error::operation_aborted) return;
        if (failed && failed != asio::error::eof) return self->drop();
        std::copy_n(self->beginning_.data(), size, self->loop_->scratch);
        if (size == most) return self->on_readable(size);
        if (self->take(size)) self->wait_readable();
      });
}

void connection::on_readable(std::size_t begun) {
  for (int i = 0; i < reads_per_turn; ++i)
    if (!read_once(std::exchange(begun, 0))) return;
  wait_readable();
}

/// Whether to read again at once. If not, it has seen to what happens next. So many bytes are in `scratch`
/// already.
bool connection::read_once(std::size_t begun) {
  const auto most = room();
  if (most == 0) return false;
  const auto count = ::recv(socket_.native_handle(), loop_->scratch + begun, most - begun, MSG_DONTWAIT);
  const bool is_empty = count < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR);
  if (begun == 0 && is_empty) {
    wait_readable();
    return false;
  }
  if (begun == 0 && count < 0) {
    drop();
    return false;
  }
  // An end, or an error, behind what had begun is met again by the next read.
  const auto size = begun + static_cast<std::size_t>(std::max<ssize_t>(count, 0));
  if (!take(size)) return false;
  if (size == most) return true;
  wait_readable();
  return false;
}

/// Passes on what is in `scratch`; nothing there is the end of the input. Whether there may be more.
bool connection::take(std::size_t size) {
  bool finishing = false;
  bool lingering = false;
  bool fits = true;
  {
    const std::lock_guard lock{mutex_};
    if (closed_) return false;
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
    if (lingering) drop();
    if (!finishing) sink_->input_ended();
    return false;
  }
  if (!fits || (finishing && (discarded_ += size) > linger_bytes_max)) {
    drop();
    return false;
  }
  if (!finishing) sink_->received(std::string{loop_->scratch, size});
  return true;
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
  if (!reading_ && !input_ended_) on_readable(0);
}

// -- output: any thread ---------------------------------------------------------------------------

/// How much the socket took. @pre mutex_ is held and !closed_
std::size_t connection::write_some(std::string_view data, int flags) {
  std::size_t done = 0;
  while (done < data.size()) {
    const auto count = ::send(socket_.native_handle(), data.data() + done, data.size() - done,
                              MSG_DONTWAIT | MSG_NOSIGNAL | flags);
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
    post([](connection& self) { self.wait_writable(); });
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
  ::ioctl(socket_.native_handle(), SIOCOUTQ, &bytes);
  return bytes;
}

/// Neither way goes on before the client reads. One that sends all before it does would wait for ever, so its
/// replies are let grow; whoever reads, however slowly, is waited for. I/O thread.
void connection::watch_for_stall() {
  if (watch_) return;
  {
    const std::lock_guard lock{mutex_};
    if (closed_) return;
    takes_some_ = false;
    queued_ = on_its_way();
  }
  watch_ = std::make_unique<asio::steady_timer>(loop_->context, stall_time);
  watch_->async_wait([self = shared_from_this()](const boost::system::error_code& cancelled) {
    if (!cancelled) self->look_for_stall();
  });
}

void connection::look_for_stall() {
  watch_.reset();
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

void connection::wait_writable() {
  socket_.async_wait(socket::wait_write,
                     [self = shared_from_this()](const boost::system::error_code& failed) {
                       if (!failed) self->on_writable();
                     });
}

void connection::on_writable() {
  bool drained = false;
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
    if (left > 0) {
      wait_writable();
    } else {
      writing_ = false;
      sent_ = 0;
      std::string{}.swap(unsent_);  // an assignment would keep its memory
      if (finishing_ && !broken_) post([](connection& self) { self.linger(); });
    }
  }
  if (drained) sink_->drained();
}

}  // namespace bulwark::kv
