// SPDX-License-Identifier: BSD-3-Clause
#include "page_tokens.hpp"

#include "admin/json_fields.hpp"
#include "bulwark/actors/certificates.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "node/group_json.hpp"
#include "os/whole_file.hpp"

namespace bulwark::node {

namespace {

using cluster::field;
using nlohmann::json;

constexpr std::size_t page_tokens_max = 64;

std::filesystem::path tokens_in(const std::filesystem::path& data) { return data / "page-tokens.json"; }

/// Returns the tokens that have not expired, keyed by fingerprint.
json valid_page_tokens(const std::filesystem::path& data) {
  auto valid = json::object();
  const auto tokens = cluster::parse_object(cluster::read_whole(tokens_in(data)).value_or(""));
  for (const auto& [fingerprint, token] : tokens.items())
    if (field<std::int64_t>(token, "ends_ms") > unix_ms()) valid[fingerprint] = token;
  return valid;
}

json change_page_tokens(const std::filesystem::path& data, const json& request) try {
  auto tokens = json::object();
  if (request.at("do") == "page_token") {
    tokens = valid_page_tokens(data);
    if (tokens.size() >= page_tokens_max)
      return failure("the dashboard has 64 tokens already; revoke them with `page --revoke`");
    tokens[request.at("token").get<std::string>().substr(0, 64)] = {
        {"person", request.at("person").get<std::string>().substr(0, 128)},
        {"ends_ms", unix_ms() + std::int64_t{request.at("seconds").get<std::uint32_t>()} * 1000}};
  }
  cluster::write_whole(tokens_in(data), cluster::compact(tokens));
  return {{"ok", true}};
} catch (const json::exception&) {
  return failure(R"(expected strings in "token" and "person", and a number in "seconds")");
} catch (const std::exception& problem) {
  return failure(problem.what());
}

}  // namespace

std::vector<admin_operation> page_token_operations(const std::filesystem::path& data) {
  using enrolment::right;
  constexpr auto cli = transport::socket | transport::admin_port;
  const auto change = [data](const json& request) { return change_page_tokens(data, request); };
  return {
      {.name = "page_token",
       .permission = right::operate,
       .transports = cli,
       .handler = change,
       .takes_user = true},
      {"revoke_page_tokens", right::operate, cli, change},
  };
}

std::optional<std::string> holder_of_page_token(const std::filesystem::path& data,
                                                const std::string& secret) {
  return field<std::string>(valid_page_tokens(data).value(fingerprint_of(secret), json{}), "person");
}

}  // namespace bulwark::node
