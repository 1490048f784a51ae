// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>

namespace bulwark::node {

/// The control socket of a node, and the thread that serves it. Destruction ends both.
class control_socket {
 public:
  /// Any thread, at any time, and once.
  using reply_function = std::function<void(nlohmann::json)>;
  /// Gets each request, an object with a text in "do", in the thread of the socket.
  using take_function = std::function<void(nlohmann::json what, reply_function reply)>;

  /// Makes control.sock in the directory. Throws std::exception if that fails.
  control_socket(const std::filesystem::path& directory, take_function take);
  ~control_socket();
  control_socket(const control_socket&) = delete;
  control_socket& operator=(const control_socket&) = delete;

 private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

}  // namespace bulwark::node
