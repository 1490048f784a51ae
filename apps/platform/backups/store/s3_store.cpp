// SPDX-License-Identifier: BSD-3-Clause
#include "s3_store.hpp"

#include <boost/property_tree/xml_parser.hpp>
#include <ctime>
#include <future>
#include <random>
#include <thread>

#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/error_names.hpp"
#include "frontends/client/http_exchange.hpp"
#include "frontends/url_text.hpp"
#include "s3_signature.hpp"

namespace bulwark::backups {

namespace {

using namespace std::chrono_literals;
using xml = boost::property_tree::ptree;

constexpr int s3_attempts_max = 6;
constexpr backoff_options s3_retries{.initial = 100ms, .max = 5s, .jitter = 0.5};
/// The limit triples after each timeout, so that a slow link gets through, and a dead one is noticed early.
constexpr duration first_s3_timeout = 15s, last_s3_timeout = 135s;

/// Returns an empty document if the text is none. The parser recurses, so the number of tags is limited.
xml parse_xml(const std::string& text) try {
  std::ptrdiff_t depth = 0;
  for (auto tag = text.find('<'); tag != std::string::npos; tag = text.find('<', tag + 1)) {
    const auto end = text.find('>', tag);
    if (end == std::string::npos || depth > 32) return {};
    if (text[end - 1] != '/' && text[tag + 1] != '?') depth += text[tag + 1] == '/' ? -1 : 1;
  }
  std::istringstream input{text};
  xml document;
  boost::property_tree::read_xml(input, document);
  return document;
} catch (const boost::property_tree::ptree_error&) {
  return {};
}

std::chrono::sys_seconds time_of_day() {
  return std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
}

std::optional<std::chrono::sys_seconds> parse_http_date(const std::string& text) {
  std::tm fields{};
  if (!::strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &fields)) return std::nullopt;
  return std::chrono::sys_seconds{std::chrono::seconds{::timegm(&fields)}};
}

bool is_s3_name(std::string_view name) {
  return !name.empty() &&
         std::ranges::all_of(name, [](char letter) { return fronts::is_unreserved(letter); });
}

class s3_store final : public object_store {
 public:
  explicit s3_store(const cluster::archive_access& access)
      : endpoint_{access.endpoint},
        region_{access.region.empty() ? "us-east-1" : access.region},
        pool_{std::make_shared<fronts::connection_pool>(
            http_client_options{.ca_file = access.ca_file, .response_bytes_max = object_bytes_max})},
        credentials_{access.credentials_file, access.profile, std::bind_front(&s3_store::exchange, this)} {
    auto rest = std::string_view{access.location}.substr(std::string_view{"s3://"}.size());
    bucket_ = fronts::take_until(rest, '/');
    if (!rest.empty()) prefix_ = std::string{rest} + '/';
    if (!is_s3_name(bucket_) || !is_s3_name(region_))
      throw std::invalid_argument{"the bucket or the region has an invalid name"};
    for (const auto* part : {"//", "/./", "/../"})
      if (('/' + prefix_).find(part) != std::string::npos)
        throw std::invalid_argument{R"(a part of the prefix is empty, "." or "..")"};
    if (endpoint_.empty()) return;
    const fronts::parsed_url url{endpoint_};
    if (url.target != "/")
      throw std::invalid_argument{"the endpoint has a path; expected one such as https://s3.example:9000"};
    endpoint_ = url.origin();
  }

  void put(const std::string& name, const std::string& content) override {
    call({"PUT", prefix_ + name, {}, content, {{"content-md5", content_md5(content)}}}, "write " + name);
  }

  std::optional<std::string> get(const std::string& name) override {
    auto response = call({"GET", prefix_ + name}, "read " + name);
    if (response.status == 404) return std::nullopt;
    return std::move(response.body);
  }

  /// A page may have any number of objects, even none.
  std::vector<listed_object> list(const std::string& folder) override {
    std::vector<listed_object> objects;
    s3_request request{"GET", "", {{"list-type", "2"}, {"prefix", prefix_ + folder}}};
    for (;;) {
      const auto document = parse_xml(call(request, "list " + folder).body);
      const auto page = document.get_child_optional("ListBucketResult");
      if (!page) throw archive_error{"cannot list " + folder + ": the response is not a listing of S3"};
      for (const auto& [tag, entry] : *page)
        if (const auto key = entry.get("Key", ""); tag == "Contents" && key.starts_with(prefix_ + folder))
          objects.push_back({key.substr(prefix_.size()), entry.get("Size", std::uint64_t{0})});
      if (page->get("IsTruncated", "") != "true") break;
      const auto token = page->get("NextContinuationToken", "");
      if (token.empty() || std::exchange(request.query["continuation-token"], token) == token)
        throw archive_error{"cannot list " + folder + ": the server does not continue its listing"};
    }
    std::ranges::sort(objects, {}, &listed_object::name);
    return objects;
  }

  void remove(const std::string& name) override { call({"DELETE", prefix_ + name}, "remove " + name); }

 private:
  /// All requests are idempotent. The response is a success, or says that the object does not exist.
  incoming_response call(const s3_request& request, const std::string& activity) {
    backoff delays{s3_retries};
    auto timeout = first_s3_timeout;
    for (int attempt = 1;; ++attempt) {
      std::string cause;
      bool may_pass = true;
      try {
        const auto credentials = credentials_.current();
        auto response = exchange(address_and_sign(request, credentials, timeout));
        if (response.status / 100 == 2) return response;
        const auto error = parse_xml(response.body);
        const auto code = error.get("Error.Code", "");
        if (response.status == 404 && code == "NoSuchKey" && request.method != "PUT" && !request.path.empty())
          return response;
        cause = "status " + std::to_string(response.status) + ' ' + code + ": " +
                error.get("Error.Message", "no explanation");
        cause = one_line(credentials.hidden_in(cause).substr(0, 300));
        may_pass = adapt_to(response, code);
      } catch (const transport_error& problem) {
        cause = problem.what();
        may_pass = !problem.is_timeout || std::exchange(timeout, 3 * timeout) < last_s3_timeout;
      }
      if (!may_pass || attempt == s3_attempts_max)
        throw archive_error{
            ("cannot " + activity + " in s3://" + bucket_ + '/' + prefix_ + ": ").append(cause)};
      std::this_thread::sleep_for(delays.next(std::uniform_real_distribution{}(random_)));
    }
  }

  /// Returns whether another attempt may succeed.
  bool adapt_to(const incoming_response& response, const std::string& code) {
    if (const std::string region{response.headers.value_of("x-amz-bucket-region")};
        response.status < 500 && is_s3_name(region) && std::exchange(region_, region) != region)
      return true;
    // Servers differ in the error that they give for a wrong clock.
    if (const auto date = parse_http_date(std::string{response.headers.value_of("Date")});
        date && response.status < 500 && std::chrono::abs(*date - time_of_day() - clock_offset_) > 1min) {
      clock_offset_ = *date - time_of_day();
      return true;
    }
    if (code == "ExpiredToken" || code == "TokenRefreshRequired" || code == "InvalidToken") {
      credentials_.forget();
      return true;
    }
    return (response.status >= 500 && response.status != 501 && response.status != 507) ||
           response.status == 408 || response.status == 429 || code == "RequestTimeout" ||
           code == "OperationAborted" || code == "BadDigest";
  }

  /// Amazon wants the bucket in the host name, unless that would not match its certificate.
  [[nodiscard]] outgoing_request address_and_sign(s3_request request, const s3_credentials& credentials,
                                                  duration timeout) const {
    const bool is_in_host = endpoint_.empty() && !bucket_.contains('.');
    const auto amazon = "https://" + (is_in_host ? bucket_ + '.' : "") + "s3." + region_ + ".amazonaws.com";
    request.path =
        is_in_host ? '/' + request.path : '/' + bucket_ + (request.path.empty() ? "" : "/") + request.path;
    auto outgoing = sign(std::move(request), {endpoint_.empty() ? amazon : endpoint_, region_, credentials,
                                              time_of_day() + clock_offset_});
    outgoing.timeout = timeout;
    return outgoing;
  }

  [[nodiscard]] incoming_response exchange(const outgoing_request& request) const {
    if (!request.headers.validate().empty())
      throw archive_error{"the credentials for S3 have a character that HTTP does not allow"};
    const auto result = std::make_shared<std::promise<caf::expected<incoming_response>>>();
    const auto began = std::chrono::steady_clock::now();
    fronts::start_exchange(pool_, request, [result](caf::expected<incoming_response> outcome) {
      result->set_value(std::move(outcome));
    });
    auto response = result->get_future().get();
    if (!response)
      throw transport_error{error_sentence(response.error()),
                            std::chrono::steady_clock::now() - began >= request.timeout};
    return std::move(*response);
  }

  std::string endpoint_, region_, bucket_, prefix_;
  const std::shared_ptr<fronts::connection_pool> pool_;
  s3_credential_source credentials_;
  std::chrono::seconds clock_offset_{};
  std::minstd_rand random_{std::random_device{}()};
};

}  // namespace

std::unique_ptr<object_store> open_s3_store(const cluster::archive_access& access) try {
  return std::make_unique<s3_store>(access);
} catch (const std::exception& problem) {
  throw archive_error{std::string{"the options for S3 are invalid: "} + problem.what()};
}

}  // namespace bulwark::backups
