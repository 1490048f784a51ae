// SPDX-License-Identifier: BSD-3-Clause
#include <filesystem>
#include <fstream>

#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/parts/rest.hpp"
#include "file_response.hpp"
#include "frontends/url_text.hpp"

namespace bulwark::rest {

namespace {

namespace fs = std::filesystem;

constexpr std::uintmax_t site_bytes_max = 64u << 20;

/// Maps the relative path of each file to its response. No request ever touches the file system.
using site = std::map<std::string, http_answer>;

std::string media_type_of(const fs::path& file) {
  static const std::map<std::string, std::string> types{
      {".avif", "image/avif"},       {".css", "text/css"},          {".csv", "text/csv"},
      {".gif", "image/gif"},         {".htm", "text/html"},         {".html", "text/html"},
      {".ico", "image/x-icon"},      {".jpeg", "image/jpeg"},       {".jpg", "image/jpeg"},
      {".js", "text/javascript"},    {".json", "application/json"}, {".map", "application/json"},
      {".mjs", "text/javascript"},   {".mp4", "video/mp4"},         {".pdf", "application/pdf"},
      {".png", "image/png"},         {".svg", "image/svg+xml"},     {".txt", "text/plain"},
      {".wasm", "application/wasm"}, {".webp", "image/webp"},       {".woff", "font/woff"},
      {".woff2", "font/woff2"},      {".xml", "application/xml"}};
  const auto extension = fronts::ascii_lowercase(file.extension().string());
  if (!types.contains(extension)) return "application/octet-stream";
  const auto& type = types.at(extension);
  return type.starts_with("text/") ? type + "; charset=utf-8" : type;
}

http_answer load_file(const fs::directory_entry& file) {
  std::string body(file.file_size(), '\0');
  if (!std::ifstream{file.path(), std::ios::binary}.read(body.data(), std::ssize(body)))
    throw std::runtime_error{file.path().string() + " cannot be read"};
  http_headers headers{{"Content-Type", media_type_of(file)},
                       {"ETag", '"' + std::to_string(stable_hash_of(body)) + '"'},
                       {"Accept-Ranges", "bytes"},
                       {"Cache-Control", "no-cache"},
                       {"X-Content-Type-Options", "nosniff"}};
  return {.headers = std::move(headers), .shared_body = std::make_shared<const std::string>(std::move(body))};
}

/// This includes "..".
bool is_hidden(const fs::path& name) { return name.native().starts_with('.') && name != ".well-known"; }

bool leads_to_hidden_file(const fs::path& link, const fs::path& root) {
  if (!fs::is_symlink(link)) return false;
  // Kubernetes mounts the files of a volume as links into the directory that "..data" leads to.
  const auto visible = fs::is_symlink(root / "..data") ? fs::canonical(root / "..data") : root;
  const auto target = fs::canonical(link).lexically_relative(visible);
  return std::any_of(target.begin(), target.end(), is_hidden);
}

site load_site(const std::string& directory) try {
  const auto root = fs::canonical(directory);
  site loaded;
  std::uintmax_t bytes = 0;
  for (fs::recursive_directory_iterator entry{root}; entry != end(entry); ++entry) {
    if (is_hidden(entry->path().filename())) {
      entry.disable_recursion_pending();
      continue;
    }
    if (!entry->is_regular_file() || leads_to_hidden_file(*entry, root)) continue;
    bytes += entry->file_size() + 1024;
    if (bytes > site_bytes_max) throw std::runtime_error{"they take more than 64 MiB"};
    loaded.emplace(entry->path().lexically_relative(root).string(), load_file(*entry));
  }
  return loaded;
} catch (const std::runtime_error& problem) {
  throw std::invalid_argument{"the files in " + directory + " cannot be served: " + problem.what()};
}

/// Relative links in an index page work only if its URL ends in a slash. The redirect is relative itself, so
/// that it keeps the prefix of a proxy.
http_answer redirect_to_directory(const http_call& call) {
  const auto path = call.target.substr(0, call.target.find('?'));
  const auto location = "./" + path.substr(path.rfind('/') + 1) + '/' + call.target.substr(path.size());
  return {.status = 308, .body = "null", .headers = {{"Location", location}}};
}

/// Returns the file, or a compressed copy beside it that the client prefers.
http_answer best_variant(const site& loaded, const std::string& name, std::string_view accepted) {
  constexpr std::array codings{std::pair{"br", ".br"}, std::pair{"zstd", ".zst"}, std::pair{"gzip", ".gz"}};
  const auto& plain = loaded.at(name);
  auto best = plain;
  double best_weight = 0;
  bool has_variants = false;
  for (const auto& [coding, extension] : codings) {
    const auto variant = loaded.find(name + extension);
    if (variant == loaded.end()) continue;
    has_variants = true;
    const auto weight = weight_of_coding(accepted, coding);
    if (weight <= best_weight || weight < weight_of_coding(accepted, "identity")) continue;
    best_weight = weight;
    best = variant->second;
    best.headers.front() = plain.headers.front();  // This is the Content-Type.
    best.headers.emplace_back("Content-Encoding", coding);
  }
  if (has_variants) best.headers.emplace_back("Vary", "Accept-Encoding");
  return best;
}

http_answer find_file(const site& loaded, const http_call& call) {
  auto name = call.path.at("file");
  if (loaded.contains(name + "/index.html")) return redirect_to_directory(call);
  if (name.empty() || name.ends_with('/')) name += "index.html";
  if (!loaded.contains(name)) return http_routes::refusal(404, "there is no such route or file");
  auto file = best_variant(loaded, name, call.headers.value_of("Accept-Encoding"));
  const auto size = file.shared_body->size();
  return select_from_file(std::move(file), size, call.headers);
}

std::vector<http_route> file_routes(std::string prefix, const std::string& directory) {
  if (!prefix.starts_with('/'))
    throw std::invalid_argument{"the prefix of static files must begin with a slash"};
  if (directory.empty()) return {};
  if (prefix.ends_with('/')) prefix.pop_back();
  const auto respond = [loaded = std::make_shared<const site>(load_site(directory))](const http_call& call) {
    return find_file(*loaded, call);
  };
  std::vector<http_route> routes{{.method = "GET",
                                  .path = prefix + "/{file...}",
                                  .respond = respond,
                                  .is_anonymous = true,
                                  .accepts_any_query = true}};
  if (!prefix.empty())
    routes.push_back({.method = "GET",
                      .path = prefix,
                      .respond = redirect_to_directory,
                      .status = 308,
                      .is_anonymous = true,
                      .accepts_any_query = true});
  return routes;
}

}  // namespace

http_offer files(const std::string& prefix, const std::string& directory) {
  return [=](const services&) { return file_routes(prefix, directory); };
}

http_offer files(const std::string& prefix, std::reference_wrapper<std::string> directory) {
  return [=](const services&) { return file_routes(prefix, directory); };
}

}  // namespace bulwark::rest
