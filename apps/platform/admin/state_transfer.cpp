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
    throw std::runtime_error{"somebody else writes to " + file.string() + " as well"};
  const auto bytes = boost::algorithm::unhex(piece);
  std::ofstream out{file, std::ios::binary | (offset == 0 ? std::ios::trunc : std::ios::app)};
  if (!out.write(bytes.data(), std::ssize(bytes)).flush())
    throw std::runtime_error{"cannot write " + file.string()};
  return offset + bytes.size();
}

control_answer fetch_state(cluster_contact& by, const std::string& node, const std::string& file,
                           std::chrono::milliseconds limit) {
  if (std::filesystem::exists(file) && !std::filesystem::is_regular_file(file))
    throw failure(exit_code::unhealthy, file + " is no regular file");
  const auto saved = by.require(node, {{"do", "keep_state"}}, limit);
  const auto draft = file + ".part";
  try {
    for (std::uint64_t at = 0, before = 1; at != before;) {
      const auto told = by.require(node, {{"do", "read_state"}, {"kept", saved.at("kept")}, {"offset", at}},
                                   std::chrono::minutes{1});
      before = std::exchange(at, write_piece(draft, at, told.at("piece")));
    }
    verify_saved(draft);
    rename_durably(draft, file);
  } catch (...) {
    std::error_code ignored;
    std::filesystem::remove(draft, ignored);
    throw;
  }
  return {control_answer::outcome::answered, compact(saved), {}};
}

exit_code send_state(const common_options& common, const std::string& file) {
  const auto found = verify_saved(file);
  const auto contact = require_contact(common);
  for (std::uint64_t at = 0, size = std::filesystem::file_size(file); at < size;)
    at = contact
             ->require({}, {{"do", "write_state"}, {"offset", at}, {"piece", read_piece(file, at)}},
                       std::chrono::minutes{1})
             .at("offset");
  const auto taken = contact->require({}, {{"do", "take_state"}}, std::chrono::hours{1});
  const bool restarts = taken.contains("incarnation") || taken.value("is_supervised", false);
  if (taken.contains("incarnation"))
    await_end(*contact, "n1", taken.at("incarnation"), true, std::chrono::hours{1});
  else  // An older release would serve on, and discard those writes at its next start.
    end_node(*contact, "n1", restarts, std::chrono::hours{1});
  if (common.json)
    std::cout << pretty({{"ok", true}, {"keys", found.keys}, {"restarted", restarts}});
  else
    std::cout << (restarts ? "n1 has begun anew with these "
                           : "once it is started again, n1 begins anew with these ")
              << found.keys << " keys; its log of before is set aside" << std::endl;
  return exit_code::ok;
}

}  // namespace bulwark::cluster
