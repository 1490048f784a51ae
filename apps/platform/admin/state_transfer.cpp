// SPDX-License-Identifier: BSD-3-Clause
#include "state_transfer.hpp"

#include <boost/algorithm/hex.hpp>
#include <fstream>
#include <iostream>

#include "json_fields.hpp"
#include "os/whole_file.hpp"
#include "saved_state_files.hpp"

namespace bulwark::cluster {

std::string read_piece(const std::filesystem::path& file, std::uint64_t offset) {
  std::ifstream in{file, std::ios::binary};
  if (!in.seekg(static_cast<std::streamoff>(offset)))
    throw std::runtime_error{"cannot read " + file.string()};
  std::string piece(tls_connection::bytes_max / 4, '\0');
  piece.resize(static_cast<std::size_t>(in.read(piece.data(), std::ssize(piece)).gcount()));
  return boost::algorithm::hex(piece);
}

std::uint64_t write_piece(const std::filesystem::path& file, std::uint64_t offset, const std::string& piece) {
  if (offset > 0 && std::filesystem::file_size(file) != offset)
    throw std::runtime_error{"another transfer is writing to " + file.string()};
  const auto bytes = boost::algorithm::unhex(piece);
  std::ofstream out{file, std::ios::binary | (offset == 0 ? std::ios::trunc : std::ios::app)};
  if (!out.write(bytes.data(), std::ssize(bytes)).flush())
    throw std::runtime_error{"cannot write " + file.string()};
  return offset + bytes.size();
}

control_answer fetch_state(const store_support& store, cluster_contact& contact, const std::string& node,
                           const std::string& file, nlohmann::json request,
                           std::chrono::milliseconds timeout) {
  if (std::filesystem::exists(file) && !std::filesystem::is_regular_file(file))
    throw failure(exit_code::unhealthy, file + " is not a regular file");
  request["do"] = "keep_state";
  request.erase("file");
  const auto saved = contact.require(node, request, timeout);
  const auto draft = file + ".part";
  try {
    for (std::uint64_t offset = 0, previous = 1; offset != previous;) {
      const auto response =
          contact.require(node, {{"do", "read_state"}, {"kept", saved.at("kept")}, {"offset", offset}},
                          std::chrono::minutes{1});
      previous = std::exchange(offset, write_piece(draft, offset, response.at("piece")));
    }
    verify_saved(store, draft);
    rename_durably(draft, file);
  } catch (...) {
    std::error_code ignored;
    std::filesystem::remove(draft, ignored);
    throw;
  }
  return {control_answer::outcome::answered, compact(saved), {}};
}

exit_code send_state(const store_support& store, const common_options& common, const std::string& file) {
  const auto summary = verify_saved(store, file);
  const auto contact = require_contact(common);
  for (std::uint64_t offset = 0, size = std::filesystem::file_size(file); offset < size;)
    offset =
        contact
            ->require({}, {{"do", "write_state"}, {"offset", offset}, {"piece", read_piece(file, offset)}},
                      std::chrono::minutes{1})
            .at("offset");
  const auto result = contact->require({}, {{"do", "take_state"}}, std::chrono::hours{1});
  const bool restarts = result.contains("incarnation") || result.value("is_supervised", false);
  if (result.contains("incarnation"))
    await_end(*contact, "n1", result.at("incarnation"), true, std::chrono::hours{1});
  else  // An older release would keep serving, and discard those writes at its next start.
    end_node(*contact, "n1", restarts, std::chrono::hours{1});
  if (common.json)
    std::cout << pretty({{"ok", true}, {"keys", or_null(summary.keys)}, {"restarted", restarts}});
  else
    std::cout << (restarts ? "n1 has restarted with the restored " : "start n1 again to load the restored ")
              << (summary.keys ? std::to_string(*summary.keys) + " keys" : "state")
              << "; its previous log is kept as a backup" << std::endl;
  return exit_code::ok;
}

}  // namespace bulwark::cluster
