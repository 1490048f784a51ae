// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/key_files.hpp"

#include <algorithm>
#include <charconv>

#include "bulwark/actors/refuse.hpp"
#include "core/data/collection_rules.hpp"
#include "log/random_not_zero.hpp"
#include "partitions/repetition.hpp"
#include "table_reads.hpp"

namespace bulwark {

using consensus::key_data::element_page, consensus::key_data::file_action, consensus::key_data::file_step;
using consensus::keys::collection_kind, consensus::keys::file_chunk_bytes;

static_assert(key_file_bytes_max == consensus::keys::file_bytes_max);

struct file_upload::progress {
  services names;
  std::string service, key;
  file_step next;  ///< It has no bytes.
  std::string unsent{};
  std::size_t sent_bytes = 0;  ///< These are still at the front of `unsent`.
};

namespace {

/// A step outlasts the failover of its key.
constexpr duration file_step_timeout = std::chrono::seconds{10},
                   file_step_time_max = std::chrono::seconds{30};

later<bool> send_file_step(const services& names, const std::string& service, const std::string& key,
                           file_step step) {
  const auto send = [=, step = std::move(step)](const consensus::keys::service_table&) {
    return ask(names.keyed(service)[key], file_step_timeout, step)
        .retry({.tries = 100, .is_repeatable = true})
        .within(file_step_time_max);
  };
  return consensus::keys::with_service(names, service, "a file", send);
}

later<done> send_chunk(const std::shared_ptr<file_upload::progress>& upload, file_action action) {
  auto step = upload->next;
  step.action = action;
  if (action != file_action::abandon)
    step.bytes = upload->unsent.substr(upload->sent_bytes, file_chunk_bytes);
  const auto size = step.bytes.size();
  return send_file_step(upload->names, upload->service, upload->key, std::move(step))
      .then([upload, size](bool) {
        ++upload->next.chunks_before;
        upload->sent_bytes += size;
      });
}

key_file describe_file(const consensus::keys::collection& header) {
  return {header.name, consensus::keys::size_of_file(header), header.content_type,
          std::chrono::sys_time<std::chrono::milliseconds>{std::chrono::milliseconds{header.stored_ms}},
          std::to_string(header.generation)};
}

}  // namespace

later<done> file_upload::write(std::string bytes) const {
  const auto send_next = [upload = progress_]() -> later<bool> {
    if (upload->unsent.size() - upload->sent_bytes >= file_chunk_bytes)
      return send_chunk(upload, file_action::append).then([] { return false; });
    upload->unsent = upload->unsent.substr(std::exchange(upload->sent_bytes, 0));
    return true;
  };
  const auto begin = [upload = progress_, send_next,
                      added = std::make_shared<std::string>(std::move(bytes))]() -> later<done> {
    const auto size =
        static_cast<std::uint64_t>(upload->next.chunks_before) * file_chunk_bytes + upload->unsent.size();
    if (size + added->size() > key_file_bytes_max) return refuse(413, "the file is larger than 64 MiB");
    upload->unsent =
        upload->unsent.empty() ? std::exchange(*added, {}) : upload->unsent + std::exchange(*added, {});
    return consensus::partitions::repeat_until_done(send_next);
  };
  return later<done>{done{}}.reads_only().then(begin);
}

later<done> file_upload::finish() const {
  return later<done>{done{}}.reads_only().then(
      [upload = progress_] { return send_chunk(upload, file_action::finish); });
}

later<done> file_upload::abandon() const {
  return later<done>{done{}}.reads_only().then(
      [upload = progress_] { return send_chunk(upload, file_action::abandon); });
}

file_upload key_files::upload(std::string name, std::string content_type) const {
  file_step first{.name = std::move(name),
                  .upload = consensus::random_not_zero(),
                  .content_type = std::move(content_type)};
  return file_upload{std::make_shared<file_upload::progress>(
      file_upload::progress{names_, service_, key_, std::move(first)})};
}

later<done> key_files::write(std::string name, std::string bytes, std::string content_type) const {
  const auto run = [*this, name = std::move(name), content_type = std::move(content_type),
                    content = std::make_shared<const std::string>(std::move(bytes))] {
    const auto file = upload(name, content_type);
    // The chunks show nowhere until the last step.
    const auto remove_chunks = [file](const caf::error& cause) {
      return file.abandon().otherwise([](const caf::error&) { return done{}; }).reads_only().then([cause] {
        return later<done>{cause};
      });
    };
    return file.write(*content).reads_only().then([file] { return file.finish(); }).otherwise(remove_chunks);
  };
  return later<done>{done{}}.reads_only().then(run);
}

later<bool> key_files::erase(std::string name) const {
  return send_file_step(names_, service_, key_, {.action = file_action::erase, .name = std::move(name)});
}

later<std::vector<key_file>> key_files::list() const {
  const auto read = [key = key_](const consensus::keys::service_table& found) {
    return consensus::keys::read_settled_elements(found.table, {.key = key})
        .then([](const element_page& page) {
          std::vector<key_file> files;
          for (const auto& header : page.collections)
            if (header.kind == collection_kind::file) files.push_back(describe_file(header));
          std::ranges::sort(files, {}, &key_file::name);
          return files;
        });
  };
  return consensus::keys::with_service(names_, service_, "a file", read).reads_only();
}

later<std::optional<key_file>> key_files::find(const std::string& name) const {
  const auto choose = [name](const std::vector<key_file>& files) {
    const auto found = std::ranges::find(files, name, &key_file::name);
    return found == files.end() ? std::nullopt : std::optional{*found};
  };
  return list().then(choose).reads_only();
}

later<std::string> key_files::read(const key_file& file, std::uint64_t offset,
                                   std::uint64_t bytes_max) const {
  constexpr std::uint64_t piece_bytes_max = 1u << 20;
  if (offset >= std::min(file.size, key_file_bytes_max) || bytes_max == 0) return std::string{};
  const auto size = std::min({bytes_max, piece_bytes_max - offset % file_chunk_bytes, file.size - offset});
  consensus::key_data::read_elements query{
      .key = key_,
      .kind = collection_kind::file,
      .name = file.name,
      .lowest = static_cast<std::int64_t>(offset / file_chunk_bytes + 1),
      .highest = static_cast<std::int64_t>((offset + size - 1) / file_chunk_bytes + 1)};
  std::from_chars(file.version.data(), file.version.data() + file.version.size(), query.generation);
  const auto join = [offset, size](const element_page& page) -> later<std::string> {
    std::string bytes;
    for (const auto& chunk : page.elements) bytes += chunk.value.bytes;
    if (bytes.size() <= offset % file_chunk_bytes) return refuse(410, "the file has been replaced or erased");
    return bytes.substr(offset % file_chunk_bytes, size);
  };
  const auto read_chunks = [query, join](const consensus::keys::service_table& found) {
    return consensus::keys::read_settled_elements(found.table, query).then(join);
  };
  return consensus::keys::with_service(names_, service_, "a file", read_chunks).reads_only();
}

}  // namespace bulwark
