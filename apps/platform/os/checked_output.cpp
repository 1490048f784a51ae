// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/checked_output.hpp"

#include <poll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <streambuf>

namespace bulwark::cluster {

namespace {

std::string explain(int error) { return error == 0 || error == EPIPE ? std::string{} : std::strerror(error); }

}  // namespace

class checked_output::buffer final : public std::streambuf {
 public:
  buffer() : original_{std::cout.rdbuf()} {
    std::cout.flush();
    setp(bytes_.data(), bytes_.data() + bytes_.size());
    std::cout.rdbuf(this);
  }

  ~buffer() override {
    write_out();
    std::cout.rdbuf(original_);
  }

  int sync() override { return write_out() ? 0 : -1; }
  [[nodiscard]] int error() const { return error_; }

 protected:
  int_type overflow(int_type next) override {
    if (!write_out()) return traits_type::eof();
    if (!traits_type::eq_int_type(next, traits_type::eof())) sputc(traits_type::to_char_type(next));
    return traits_type::not_eof(next);
  }

 private:
  bool write_out() {
    const char* unwritten = pbase();
    bool is_complete = true;
    while (unwritten < pptr()) {
      const auto written = ::write(STDOUT_FILENO, unwritten, static_cast<std::size_t>(pptr() - unwritten));
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) {
        if (error_ == 0) error_ = errno;
        is_complete = false;
        break;
      }
      unwritten += written;
    }
    setp(bytes_.data(), bytes_.data() + bytes_.size());
    return is_complete;
  }

  std::streambuf* const original_;
  std::array<char, 8192> bytes_;
  int error_ = 0;  ///< Holds the errno of the first failed write.
};

checked_output::checked_output() : buffer_{std::make_unique<buffer>()} {}
checked_output::~checked_output() = default;

std::string checked_output::finish() {
  std::cout.clear();
  std::cout.flush();
  return explain(buffer_->error());
}

std::string finish_stdio() {
  const bool failed = std::ferror(stdout) != 0;
  errno = 0;
  if (std::fflush(stdout) == 0 && !failed) return {};
  if (errno != 0) return explain(errno);
  // The errno of the earlier failure is lost, but its cause often persists and can be probed.
  pollfd reader{.fd = STDOUT_FILENO, .events = POLLOUT, .revents = 0};
  if (::poll(&reader, 1, 0) == 1 && (reader.revents & POLLERR) != 0) return {};
  return ::write(STDOUT_FILENO, "", 0) < 0 ? explain(errno) : "part of the output could not be written";
}

}  // namespace bulwark::cluster
