// SPDX-License-Identifier: BSD-3-Clause
// Goal: an exception in the handler of a connection costs that connection, and nothing else.
// Method: the real listener with connections that throw on request.
#include <gtest/gtest.h>

#include <boost/asio/write.hpp>
#include <stdexcept>

#include "frontends/front_server.hpp"
#include "running_frontend.hpp"

namespace bulwark::fuzz {
namespace {

/// Throws while it reads after an 'r', and while it answers after an 'a'. It echoes any other byte.
class throwing_connection final : public fronts::connection {
 public:
  using connection::connection;

  void on_drain(bool) override {}
  void start() override {
    stream_.async_read_some(boost::asio::buffer(&order_, 1), [this, self = shared_from_this()](auto, auto) {
      if (order_ == 'r') throw std::length_error{"while reading"};
      work<std::string>([] { return later<std::string>{""}; }, [this](const auto&) { answer(); });
    });
  }

 private:
  void answer() {
    if (order_ == 'a') throw std::length_error{"while answering"};
    boost::asio::write(stream_.socket, boost::asio::buffer(&order_, 1));
    close();
  }

  char order_ = 0;
};

application_part throwing_frontend(front_options options) {
  return fronts::front_part("throwing", std::make_shared<front_options>(std::move(options)),
                            [](const services&) {
                              const auto connect = [](const auto& listener, auto socket) {
                                return std::make_shared<throwing_connection>(listener, std::move(socket));
                              };
                              return fronts::protocol{connect, {}};
                            });
}

TEST(frontend, an_exception_closes_one_connection) {
  static const auto& frontend = *new running_frontend{throwing_frontend};
  for (const auto* order : {"r", "a"}) {
    EXPECT_EQ(frontend.exchange(order), "");
    EXPECT_EQ(frontend.exchange("x"), "x");
  }
}

}  // namespace
}  // namespace bulwark::fuzz
