// SPDX-License-Identifier: BSD-3-Clause
// Goal: a signal, such as that of libFuzzer's timer, is not mistaken for a fault of a frontend.
// Method: exchanges with the real line frontend, while another thread keeps interrupting their system calls.
#include <gtest/gtest.h>
#include <pthread.h>

#include <chrono>
#include <csignal>
#include <thread>

#include "bulwark/parts/line_front.hpp"
#include "running_frontend.hpp"

namespace bulwark::fuzz {
namespace {

TEST(frontend, signals_do_not_disturb_an_exchange) {
  static const auto& frontend = *new running_frontend{[](front_options options) {
    const auto echo = [](const services&, const std::string& line) -> later<std::string> { return line; };
    return line_front(echo, std::move(options));
  }};
  struct sigaction interrupt = {};  // Without SA_RESTART, the signal interrupts system calls.
  interrupt.sa_handler = [](int) {};
  ASSERT_EQ(::sigaction(SIGUSR2, &interrupt, nullptr), 0);
  const std::jthread sender{[client = ::pthread_self()](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      ::pthread_kill(client, SIGUSR2);
      std::this_thread::sleep_for(std::chrono::microseconds{20});
    }
  }};
  for (int round = 0; round < 2000; ++round) ASSERT_EQ(frontend.exchange("hello\n"), "hello\n");
}

}  // namespace
}  // namespace bulwark::fuzz
