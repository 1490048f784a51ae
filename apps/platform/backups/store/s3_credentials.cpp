// SPDX-License-Identifier: BSD-3-Clause
#include "s3_credentials.hpp"

#include <cstdlib>
#include <filesystem>

#include "admin/json_fields.hpp"
#include "bulwark/actors/core/rfc3339.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "frontends/client/parsed_url.hpp"
#include "frontends/url_text.hpp"
#include "secret_file.hpp"

namespace bulwark::backups {

namespace {

std::string variable(const char* name, const std::string& otherwise = {}) {
  const char* const value = std::getenv(name);
  return value && *value != '\0' ? value : otherwise;
}

constexpr std::int64_t renewal_margin_ms = 300'000;

/// Returns nullopt if the profile has no credentials, unless they are required.
std::optional<s3_credentials> read_credentials_file(const std::string& file, const std::string& profile,
                                                    bool is_required) {
  const auto content = read_secret_file(file);
  s3_credentials found;
  bool is_in_profile = true;
  for (std::string_view rest = content; !rest.empty();) {
    auto line = fronts::take_until(rest, '\n');
    line = fronts::trim_blanks(line.substr(0, line.find('\r')));
    if (line.starts_with('[')) is_in_profile = line.starts_with('[' + profile + ']');
    const auto name = fronts::ascii_lowercase(fronts::trim_blanks(fronts::take_until(line, '=')));
    if (!is_in_profile) continue;
    if (name == "aws_access_key_id") found.key_id = fronts::trim_blanks(line);
    if (name == "aws_secret_access_key") found.secret = fronts::trim_blanks(line);
    if (name == "aws_session_token") found.session_token = fronts::trim_blanks(line);
  }
  if (!found.key_id.empty() && !found.secret.empty()) return found;
  if (!is_required) return std::nullopt;
  throw archive_error{file + " has no aws_access_key_id and aws_secret_access_key for the profile " +
                      profile};
}

/// The token of a container must not travel in plain text to any other host.
void require_container_endpoint(const std::string& url) try {
  const fronts::parsed_url parsed{url};
  for (const auto* host :
       {"127.0.0.1", "::1", "localhost", "169.254.170.2", "169.254.170.23", "fd00:ec2::23"})
    if (parsed.uses_tls || parsed.host == host) return;
  throw std::invalid_argument{"it must use HTTPS, or name this machine or its container agent"};
} catch (const std::invalid_argument& problem) {
  throw archive_error{std::string{"the endpoint for container credentials is invalid: "} + problem.what()};
}

}  // namespace

std::string s3_credentials::hidden_in(std::string text) const {
  for (const auto* hidden : {&secret, &session_token, &key_id})
    for (auto at = text.find(*hidden); hidden->size() > 3 && at != std::string::npos;
         at = text.find(*hidden, at + 3))
      text.replace(at, hidden->size(), "...");
  return text;
}

s3_credentials s3_credential_source::current() {
  const auto profile = profile_.empty() ? variable("AWS_PROFILE", "default") : profile_;
  if (!file_.empty()) return read_credentials_file(file_, profile, true).value();
  s3_credentials given{variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
                       variable("AWS_SESSION_TOKEN")};
  if (!given.key_id.empty() && !given.secret.empty()) return given;
  const auto shared = variable("AWS_SHARED_CREDENTIALS_FILE", variable("HOME") + "/.aws/credentials");
  const auto path = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  const auto url =
      path.empty() ? variable("AWS_CONTAINER_CREDENTIALS_FULL_URI") : "http://169.254.170.2" + path;
  if (std::error_code ignored; std::filesystem::exists(shared, ignored))
    if (auto found = read_credentials_file(shared, profile, url.empty())) return *found;
  if (url.empty())
    throw archive_error{
        "there are no credentials for S3; name a file with --s3-credentials-file, or start the "
        "process with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"};
  try {
    if (!fetched_ || unix_ms() >= renewal_ms_) fetched_ = fetch(url);
  } catch (const transport_error&) {
    if (!fetched_ || unix_ms() >= renewal_ms_ + renewal_margin_ms) throw;
  }
  return *fetched_;
}

s3_credentials s3_credential_source::fetch(const std::string& url) {
  require_container_endpoint(url);
  outgoing_request request{.url = url};
  const auto token_file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  const auto token =
      token_file.empty() ? variable("AWS_CONTAINER_AUTHORIZATION_TOKEN") : read_secret_file(token_file);
  if (!token.empty()) request.headers.emplace_back("Authorization", token);
  const auto response = send_(request);
  const auto body = cluster::parse_object(response.body);
  const auto text = [&](const char* name) { return cluster::field<std::string>(body, name).value_or(""); };
  const auto refusal = "the endpoint for container credentials has responded with status " +
                       std::to_string(response.status) + ", and without credentials";
  if (response.status >= 500 || response.status == 429) throw transport_error{refusal, false};
  if (response.status != 200 || text("SecretAccessKey").empty()) throw archive_error{refusal};
  const auto expiry = detail::parse_rfc3339(text("Expiration"));
  renewal_ms_ = expiry ? expiry->seconds.time_since_epoch().count() * 1000 - renewal_margin_ms
                       : unix_ms() + renewal_margin_ms;
  return {text("AccessKeyId"), text("SecretAccessKey"), text("Token")};
}

}  // namespace bulwark::backups
