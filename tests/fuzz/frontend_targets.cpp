// SPDX-License-Identifier: BSD-3-Clause
#include <arpa/inet.h>
#include <unistd.h>

#include <array>
#include <caf/all.hpp>
#include <cerrno>
#include <stdexcept>

#include "bulwark/actors/byte_string.hpp"
#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/parts/http_front.hpp"
#include "bulwark/parts/line_front.hpp"
#include "bulwark/parts/rest.hpp"
#include "frontends/url_text.hpp"
#include "running_frontend.hpp"
#include "targets.hpp"

namespace bulwark::fuzz {

enum class colour : std::uint8_t { red, green };
BULWARK_ENUM(colour, red, green)
struct parcel {
  std::uint8_t pieces = 0;
  float weight = 0;
};
BULWARK_FIELDS(parcel)
struct cargo {
  std::variant<double, parcel> load{};
  std::map<int, std::optional<parcel>> parcels{};
};
BULWARK_FIELDS(cargo)
/// It has one field of each kind that can come from a URL or a form.
struct shipment {
  std::int64_t id = 0;
  bool is_urgent = false;
  colour label = colour::red;
  std::vector<int> stops{};
  std::optional<std::string> note{};
  std::chrono::system_clock::time_point due{};
  std::chrono::milliseconds window{};
  byte_string photo{};
};
BULWARK_FIELDS(shipment)

namespace {

sockaddr_in loopback_at(std::uint16_t port) { return {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}}; }

/// The socket stays bound, which keeps others from being given the port.
std::uint16_t reserve_port() {
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0), on = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  auto address = loopback_at(0);
  socklen_t size = sizeof address;
  BULWARK_INVARIANT(::bind(socket, reinterpret_cast<sockaddr*>(&address), size) == 0);
  ::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin_port);
}

/// Stops early if the frontend closes the connection, as it may after bad input.
void send_all(int socket, std::string_view bytes) {
  while (!bytes.empty()) {
    const auto size = ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (size < 0 && errno != EINTR) return;
    if (size > 0) bytes.remove_prefix(static_cast<std::size_t>(size));
  }
}

std::vector<http_route> echo_routes(const services&) {
  const auto echo = [](const http_call& call) -> later<json_value> {
    if (call.key == "throw") throw std::runtime_error{"the handler fails"};
    return call.body;
  };
  return {{.path = "/echo/{key}/now", .query_names = {"wait_ms"}, .call = echo}};
}

later<std::string> echo_line(const services&, const std::string& line) {
  if (line == "throw") throw std::runtime_error{"the handler fails"};
  return line;
}

void run_http(std::string_view bytes) {
  static const auto& frontend = *new running_frontend{
      [](front_options options) { return http_front({echo_routes}, std::move(options)); }};
  const auto answer = frontend.exchange(bytes);
  const bool is_blank = bytes.find_first_not_of("\r\n") == std::string_view::npos;
  BULWARK_INVARIANT(is_blank ? answer.empty() : answer.starts_with("HTTP/1.1 "));
}

/// The first line has the method and the target, the second is the type of the body, and the rest the body.
void run_rest(std::string_view bytes) {
  static const auto& frontend = *new running_frontend{[](front_options options) {
    const auto echo = [](const shipment& message) { return message; };
    using bulwark::rest::route;
    return http_front({route("GET /shipments/{id}", echo), route("PUT /shipments/{id}", echo),
                       route("POST /cargo", [](const cargo& message) { return message; })},
                      std::move(options));
  }};
  auto request =
      std::string{fronts::take_until(bytes, '\n')} + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: ";
  request += std::string{fronts::take_until(bytes, '\n')} + "\r\nContent-Length: ";
  const auto answer =
      frontend.exchange(request + std::to_string(bytes.size()) + "\r\n\r\n" + std::string{bytes});
  expect(answer.starts_with("HTTP/1.1 ") && !answer.starts_with("HTTP/1.1 500"),
         "bad input is the client's fault");
}

std::vector<std::string> rest_requests() {
  return {
      "GET "
      "/shipments/-7?is_urgent=true&label=green&stops=1&stops=2&note=a%20b&due=2030-01-31T12:00:00.250Z\n\n",
      "PUT /shipments/7\napplication/x-www-form-urlencoded\nis_urgent=on&stops=3&window=1500&photo=AP8%3D",
      "PUT /shipments/7\napplication/json\n"
      R"({"note":null,"window":1500,"due":"2030-01-31T12:00:00+02:00","photo":"AP8=","stops":[1]})",
      "POST /cargo\napplication/json\n"
      R"({"load":{"type":"parcel","value":{"pieces":255,"weight":1.5e3}},"parcels":{"-1":{},"2":null}})"};
}

void run_lines(std::string_view bytes) {
  static const auto& frontend =
      *new running_frontend{[](front_options options) { return line_front(echo_line, std::move(options)); }};
  const auto answer = frontend.exchange(bytes);
  BULWARK_INVARIANT(answer.find("ERROR ") != std::string::npos ||
                    std::ranges::count(answer, '\n') == std::ranges::count(bytes, '\n'));
}

std::vector<std::string> http_requests() {
  const std::string post = "POST /echo/a%20b/now?wait_ms=5 HTTP/1.1\r\nHost: localhost\r\n";
  const std::string chunked = post + "Transfer-Encoding: chunked\r\n\r\n2;a=b\r\n{}\r\n0\r\nTrailer: ";
  return {post + "Content-Length: 16\r\nExpect: 100-continue\r\n\r\n{\"a\": [1, 2.5e3]}",
          post + "Idempotency-Key: k\r\n\r\n\r\nHEAD http://localhost/openapi.json HTTP/1.0\r\n\r\n",
          "POST /echo/throw/now HTTP/1.1\r\nHost: [::1]:80\r\nConnection: close\r\n\r\n",
          chunked + "x\r\n\r\n" + post + "\r\n", chunked + std::string(70'000, 'x') + "\r\n\r\n"};
}

std::vector<std::string> request_lines() {
  return {"one\r\ntwo\n\nthrow\nrest", "POST / HTTP/1.1\r\n\r\nbody\n", std::string(3000, 'x') + '\n',
          std::string(100, '\n')};
}

}  // namespace

running_frontend::running_frontend(const std::function<application_part(front_options)>& make_part)
    : port_{reserve_port()} {
  static auto& config = *new caf::actor_system_config;
  static auto& system = *new caf::actor_system{config};
  services_options options{.self = 1};
  options.group.latest = [] { return nullptr; };
  options.group.life = [] { return node_life{}; };
  options.group.speaker = make_stable_ref(system, {.name = "speaker"});
  actor_ = make_part({.port = port_, .request_bytes_max = 2048})
               .children(services{system, options})
               .at(0)
               .start(system, {})
               .handle;
}

std::string running_frontend::exchange(std::string_view bytes) const {
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  const timeval timeout{30, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  const auto address = loopback_at(port_);
  // The timer of libFuzzer can interrupt each of the calls below.
  while (::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    BULWARK_INVARIANT(errno == EINTR);
  send_all(socket, bytes.substr(0, bytes.size() / 2));
  send_all(socket, bytes.substr(bytes.size() / 2));
  ::shutdown(socket, SHUT_WR);
  std::string answer;
  std::array<char, 4096> piece{};
  for (;;) {
    const auto size = ::recv(socket, piece.data(), piece.size(), 0);
    BULWARK_INVARIANT(size >= 0 || errno != EAGAIN);
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) break;
    answer.append(piece.data(), static_cast<std::size_t>(size));
  }
  ::close(socket);
  return answer;
}

std::vector<target> frontend_targets() {
  return {{"http", run_http, http_requests},
          {"rest", run_rest, rest_requests, 1000},
          {"lines", run_lines, request_lines}};
}

}  // namespace bulwark::fuzz
