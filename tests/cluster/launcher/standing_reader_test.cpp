// SPDX-License-Identifier: BSD-3-Clause
// Goal: a stalled log reader blocks neither a node nor the launcher.
// Method: real processes write their output to a pipe that is full from the start.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <stdexcept>

#include "bulwark/cluster/unique_fd.hpp"
#include "bulwark/load/client.hpp"
#include "place.hpp"
#include "test_paths.hpp"

namespace bulwark::launcher_test {
namespace {

using load::eventually;
using std::chrono::steady_clock;
using testing::HasSubstr;

/// A named pipe that is full until the test reads from it.
class full_pipe {
 public:
  explicit full_pipe(std::filesystem::path name) : name_{std::move(name)} {
    if (::mkfifo(name_.c_str(), 0600) != 0) throw std::runtime_error{"mkfifo"};
    fd_.reset(::open(name_.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
    ::fcntl(fd_.get(), F_SETPIPE_SZ, 4096);
    while (::write(fd_.get(), ".", 1) == 1) {
    }
  }

  const std::filesystem::path& name() const { return name_; }

  std::string read() const {
    std::string text(1 << 20, '\0');
    const auto count = ::read(fd_.get(), text.data(), text.size());
    text.resize(count > 0 ? static_cast<std::size_t>(count) : 0);
    return text;
  }

 private:
  std::filesystem::path name_;
  cluster::unique_fd fd_;
};

bool is_served(std::uint16_t port) {
  load::client caller({.endpoints = {{.host = "127.0.0.1", .port = port}}, .request_timeout = 1s});
  return caller.call({"SET", "key", "value"}).done();
}

TEST(standing_reader, a_node_starts_serves_and_ends_and_says_its_words_later) {
  const place site;
  const full_pipe output{site.folder() / "output"};
  load::process node({BULWARK_PROGRAM, "node", "--id", "1", "--data", site.directory().string(), "--resp",
                      "127.0.0.1:" + std::to_string(site.port(1))},
                     output.name());
  EXPECT_TRUE(eventually(20s, [&] { return is_served(site.port(1)); }));
  node.signal(SIGTERM);
  EXPECT_EQ(node.wait(steady_clock::now() + 20s), 0);
  std::string printed;
  EXPECT_TRUE(eventually(10s, [&] {
    return (printed += output.read()).find("stopped") != std::string::npos;
  })) << printed;
  EXPECT_THAT(printed, HasSubstr("ready id=n1"));
}

TEST(standing_reader, the_launcher_goes_on_looking_after_its_nodes) {
  const place site;
  const full_pipe output{site.folder() / "output"};
  load::process launcher(site.line({"up", "--nodes", "1", "--base-port", site.base_port()}), output.name());
  ASSERT_TRUE(eventually(20s, [&] { return is_served(site.port(101)); }));
  EXPECT_EQ(site.run({"kill", "n1"}).exit_code, 0);
  EXPECT_TRUE(eventually(20s, [&] { return is_served(site.port(101)); })) << "it is to be started again";
  const auto down = site.run({"down"});
  EXPECT_EQ(down.exit_code, 0) << down.err;
  EXPECT_TRUE(launcher.wait(steady_clock::now() + 1s));
}

}  // namespace
}  // namespace bulwark::launcher_test
