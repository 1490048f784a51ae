// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "bulwark/consensus/key_changes.hpp"
#include "bulwark/consensus/key_files.hpp"
#include "bulwark/consensus/key_query.hpp"
#include "bulwark/parts/rest.hpp"

/// These routes offer the indexes, collections, files and changes of keyed services; see docs/rest.md. Each
/// `key` is a pattern for request::expand(), such as "{identity}/{key}".
namespace bulwark::rest {

namespace internal {

struct query_route {
  std::string pattern;
  std::string service;
  consensus::index_declaration fields;
  form_ptr state;
  std::function<json_value()> answer_schema;
  /// This is empty for a route that counts.
  std::function<later<http_answer>(const later<consensus::key_scan::scan_reply>&, json_style)> respond{};
};

[[nodiscard]] endpoint make_query(const query_route& route);

}  // namespace internal

/// Responds with a page of find_keys(). Clients may ask for these fields, which are named as for index_by().
/// **Every caller sees all keys,** unless endpoint::identity_in() ties one of the fields to the caller.
///
///     rest::query<order>("GET /orders", "order", &order::customer, &order::created).identity_in("customer")
template <class State, class... Fields>
[[nodiscard]] endpoint query(const std::string& pattern, const std::string& service_name,
                             const Fields&... fields) {
  const auto respond = [](const later<consensus::key_scan::scan_reply>& page, json_style style) {
    return internal::respond_with(detail::unpack_page<State>(page), style);
  };
  return internal::make_query({pattern, service_name, index_by(fields...), form_of<State>(),
                               internal::result_traits<scan_page<State>>::schema, respond});
}

/// Takes the same conditions, and responds with the number of keys that match.
template <class State, class... Fields>
[[nodiscard]] endpoint count(const std::string& pattern, const std::string& service_name,
                             const Fields&... fields) {
  return internal::make_query({pattern, service_name, index_by(fields...), form_of<State>(),
                               internal::result_traits<std::uint64_t>::schema});
}

/// Responds with a page of read_items(), for the query parameters `from`, `to`, `descending` and `limit`.
///
///     rest::items<event>("GET /orders/{key}/history", "order", "history")
template <class T>
[[nodiscard]] endpoint items(const std::string& pattern, const std::string& service_name,
                             const std::string& collection, const std::string& key = "{key}") {
  const auto read = [=](const request& call) {
    return internal::respond_with(read_items<T>(call.names, service_name, call.expand(key), collection,
                                                detail::message_in<item_range>(call)),
                                  call.style);
  };
  endpoint::definition defined{
      pattern, internal::result_traits<item_range>::schema, internal::result_traits<item_page<T>>::schema,
      internal::on_every_node(detail::shared_function<later<http_answer>(const request&)>::of(read)), key};
  defined.resource = "/keyed/" + service_name;
  return endpoint{std::move(defined)};
}

/// Responds with a page of read_changes(), for the query parameters `after` and `limit`. **Every caller sees
/// all keys.**
template <class State>
[[nodiscard]] endpoint changes(const std::string& pattern, const std::string& service_name) {
  return route(pattern, [service_name](const change_options& options, const request& call) {
    return read_changes<State>(call.names, service_name, options);
  });
}

/// Offers the files of a key, by the method of the pattern. PUT and POST upload the body, or the file of a
/// multipart form. GET downloads the file {name}, or lists all if the path has no {name}. DELETE erases it.
///
///     rest::file("PUT /orders/{key}/files/{name}", "order", "{identity}/{key}")
[[nodiscard]] endpoint file(const std::string& pattern, const std::string& service_name,
                            const std::string& key = "{key}");

}  // namespace bulwark::rest
