// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <array>
#include <charconv>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/parts/rest_data.hpp"
#include "file_response.hpp"
#include "frontends/json_text.hpp"
#include "frontends/streams/streamed_body.hpp"
#include "frontends/url_text.hpp"
#include "keyed/declared_data.hpp"
#include "multipart_reader.hpp"

namespace bulwark::rest {

namespace {

/// A form has its other fields and its boundaries in addition.
constexpr std::size_t upload_bytes_max = key_file_bytes_max + (64u << 10);
constexpr std::uint64_t download_piece_bytes = 512u << 10;

/// A browser shows these without running anything.
constexpr std::array<std::string_view, 11> inline_types{"audio/mpeg", "audio/ogg",  "audio/wav", "image/avif",
                                                        "image/gif",  "image/jpeg", "image/png", "image/webp",
                                                        "text/plain", "video/mp4",  "video/webm"};
/// These are only saved. Any other type is hidden, so that no page can load the file as a script or a style.
constexpr std::array<std::string_view, 4> attached_types{"application/json", "application/pdf",
                                                         "application/zip", "text/csv"};

http_headers download_headers(const key_file& found) {
  auto type = fronts::ascii_lowercase(
      fronts::trim_blanks(std::string_view{found.content_type}.substr(0, found.content_type.find(';'))));
  const bool is_inline = std::ranges::contains(inline_types, type);
  if (!is_inline && !std::ranges::contains(attached_types, type)) type = "application/octet-stream";
  if (type.starts_with("text/")) {
    const auto charset = fronts::percent_encode(header_parameter(found.content_type, "charset").value_or(""),
                                                fronts::is_unreserved);
    type += "; charset=" + (charset.empty() ? "utf-8" : charset);
  }
  const auto disposition = std::string{is_inline ? "inline" : "attachment"} + "; filename*=UTF-8''" +
                           fronts::percent_encode(found.name, fronts::is_unreserved);
  return {{"Content-Type", type},
          {"Content-Disposition", disposition},
          {"Content-Security-Policy", "sandbox"},
          {"X-Content-Type-Options", "nosniff"},
          {"Cache-Control", "private, no-cache"},
          {"Accept-Ranges", "bytes"},
          {"ETag", '"' + found.version + '"'}};
}

caf::error missing_file_error() { return refuse(404, "there is no such file"); }

later<http_answer> download_file(const key_files& stored, const request& call) {
  const auto respond = [stored,
                        headers = call.headers](const std::optional<key_file>& found) -> later<http_answer> {
    if (!found) return missing_file_error();
    auto answer = select_from_file({.headers = download_headers(*found)}, found->size, headers);
    if (answer.status != 200 && answer.status != 206) return answer;
    const std::uint64_t first = answer.shared_offset,
                        size = std::min<std::uint64_t>(answer.shared_bytes, found->size);
    const auto read = [=, file = *found](std::uint64_t offset) {
      return stored.read(file, first + offset, std::min(size - offset, download_piece_bytes));
    };
    answer.source = std::make_shared<const fronts::body_source>(fronts::body_source{size, read});
    return answer;
  };
  return stored.find(call.path.at("name")).then(respond);
}

/// A client could not name the other files again.
const std::string& reachable_name(const std::string& name) {
  if (name == "." || name == ".." || !is_utf8(name))
    throw json_mismatch{"name", "expected a name in UTF-8 other than . and .."};
  return name;
}

struct uploaded_file {
  std::string name{};
  std::uint64_t size = 0;
};
BULWARK_FIELDS(uploaded_file)

/// Passes the body of one request to a file. With a form, the upload begins once its file has a name.
class request_upload : public std::enable_shared_from_this<request_upload> {
 public:
  /// Throws json_mismatch.
  request_upload(key_files stored, const request& call)
      : stored_{std::move(stored)},
        style_{call.style},
        form_{multipart_reader::for_content_type(call.headers.value_of("Content-Type"))} {
    if (call.path.contains("name")) file_.name = reachable_name(call.path.at("name"));
    if (!form_ && file_.name.empty())
      throw json_mismatch{"Content-Type",
                          "expected multipart/form-data, because the path does not name the file"};
    if (!form_) upload_ = stored_.upload(file_.name, std::string{call.headers.value_of("Content-Type")});
  }

  later<done> write(std::string piece) try {
    if (form_) piece = form_->take(piece);
    if (!upload_ && form_ && form_->file()) {
      if (file_.name.empty()) file_.name = reachable_name(form_->file()->name);
      upload_ = stored_.upload(file_.name, form_->file()->content_type);
    }
    if (!upload_) return done{};
    file_.size += piece.size();
    // The pieces show nowhere until the upload is finished.
    return upload_->write(std::move(piece)).otherwise(as_not_done).reads_only();
  } catch (const json_mismatch& problem) {
    return refuse(400, problem.what());
  }

  later<http_answer> finish(std::string piece) {
    return write(std::move(piece)).reads_only().then([self = shared_from_this()] { return self->publish(); });
  }

  [[nodiscard]] bool is_form() const { return form_.has_value(); }

  later<done> abandon() const { return upload_ ? upload_->abandon() : later<done>{done{}}; }

 private:
  static caf::error as_not_done(const caf::error& cause) {
    if (outcome_of(cause) != request_outcome::unknown) return cause;
    return caf::make_error(service_error::not_handled, "the upload has failed: " + error_sentence(cause));
  }

  later<http_answer> publish() const try {
    if (form_) form_->finish();
    return internal::respond_with(upload_->finish().then([file = file_] { return file; }), style_);
  } catch (const json_mismatch& problem) {
    return refuse(400, problem.what());
  }

  const key_files stored_;
  const json_style style_;
  std::optional<multipart_reader> form_;
  std::optional<file_upload> upload_;
  uploaded_file file_;
};

void refuse_conditions(const request& call) {
  for (const auto* condition : {"If-Match", "If-None-Match"})
    if (!call.headers.value_of(condition).empty())
      throw json_mismatch{condition, "a change of a file cannot have a condition"};
}

later<http_answer> upload_file(const key_files& stored, const request& call) {
  if (const auto coding = fronts::ascii_lowercase(call.headers.value_of("Content-Encoding"));
      !coding.empty() && coding != "identity")
    return http_routes::refusal(415, "a compressed body is not supported; send it uncompressed",
                                "Content-Encoding");
  // RFC 9110, section 14.5: a part must not be stored as the whole.
  if (!call.headers.value_of("Content-Range").empty())
    throw json_mismatch{"Content-Range", "an upload must have the whole file"};
  refuse_conditions(call);
  const auto upload = std::make_shared<request_upload>(stored, call);
  std::uint64_t size = 0;
  const auto length = call.headers.value_of("Content-Length");
  std::from_chars(length.data(), length.data() + length.size(), size);
  if (size > key_file_bytes_max && !upload->is_form()) return refuse(413, "the file is larger than 64 MiB");
  const fronts::body_sink sink{[upload](std::string piece) { return upload->write(std::move(piece)); },
                               [upload](std::string piece) { return upload->finish(std::move(piece)); },
                               [upload] { return upload->abandon(); }};
  return http_answer{.sink = std::make_shared<const fronts::body_sink>(sink)};
}

later<http_answer> list_files(const key_files& stored, const request& call) {
  return internal::respond_with(stored.list(), call.style);
}

later<http_answer> erase_file(const key_files& stored, const request& call) {
  refuse_conditions(call);
  return internal::respond_with(stored.erase(call.path.at("name")), call.style);
}

}  // namespace

endpoint file(const std::string& pattern, const std::string& service_name, const std::string& key) {
  const bool has_name = pattern.contains("{name}");
  endpoint::definition defined{.pattern = pattern,
                               .make_handler = {},
                               .receiver = key,
                               .resource = "/keyed/" + service_name,
                               .path_names = {"name"}};
  later<http_answer> (*handle)(const key_files&, const request&) = nullptr;
  if (pattern.starts_with("PUT ") || pattern.starts_with("POST ")) {
    handle = upload_file;
    defined.answer_schema = internal::result_traits<uploaded_file>::schema;
    defined.streamed_bytes_max = upload_bytes_max;
  } else if (pattern.starts_with("GET ") && has_name) {
    handle = download_file;
    defined.answer_schema = internal::result_traits<http_answer>::schema;
    defined.media_type = "application/octet-stream";
  } else if (pattern.starts_with("GET ")) {
    handle = list_files;
    defined.answer_schema = internal::result_traits<std::vector<key_file>>::schema;
  } else if (pattern.starts_with("DELETE ") && has_name) {
    handle = erase_file;
    defined.answer_schema = internal::result_traits<bool>::schema;
  }
  defined.make_handler = [=](const services& names) -> endpoint::handler {
    if (!handle) throw std::invalid_argument{"expected PUT, POST or GET, or DELETE with {name} in the path"};
    static_cast<void>(consensus::keys::find_service_table(names, service_name));
    return [=](const request& call) { return handle({call.names, service_name, call.expand(key)}, call); };
  };
  return endpoint{std::move(defined)};
}

}  // namespace bulwark::rest
