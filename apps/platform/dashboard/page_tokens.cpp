// SPDX-License-Identifier: BSD-3-Clause
#include "page_tokens.hpp"

#include "admin/json_fields.hpp"
#include "bulwark/actors/certificates.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "os/whole_file.hpp"

namespace bulwark::node {

namespace {

using cluster::field;
using nlohmann::json;

constexpr std::size_t page_tokens_max = 64;

std::filesystem::path tokens_in(const std::filesystem::path& data) { return data / "page-tokens.json"; }

/// By their fingerprints.
json valid_page_tokens(const std::filesystem::path& data) {
  auto valid = json::object();
  const auto all = cluster::parse_object(cluster::read_whole(tokens_in(data)).value_or(""));
  for (const auto& [fingerprint, one] : all.items())
    if (field<std::int64_t>(one, "ends_ms") > unix_ms()) valid[fingerprint] = one;
  return valid;
}

}  // namespace

json change_page_tokens(const std::filesystem::path& data, const json& request) try {
  auto all = json::object();
  if (request.at("do") == "page_token") {
    all = valid_page_tokens(data);
    if (all.size() >= page_tokens_max)
      return failure("the page has 64 tokens already; `page --revoke` ends them");
    all[request.at("token").get<std::string>().substr(0, 64)] = {
        {"person", request.at("person").get<std::string>().substr(0, 128)},
        {"ends_ms", unix_ms() + std::int64_t{request.at("seconds").get<std::uint32_t>()} * 1000}};
  }
  cluster::write_whole(tokens_in(data), cluster::compact(all));
  return {{"ok", true}};
} catch (const json::exception&) {
  return failure(R"(expected texts in "token" and "person", and a number in "seconds")");
} catch (const std::exception& problem) {
  return failure(problem.what());
}

std::optional<std::string> holder_of_page_token(const std::filesystem::path& data,
                                                const std::string& secret) {
  return field<std::string>(valid_page_tokens(data).value(fingerprint_of(secret), json{}), "person");
}

}  // namespace bulwark::node
