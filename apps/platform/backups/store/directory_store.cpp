// SPDX-License-Identifier: BSD-3-Clause
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "bulwark/actors/certificates.hpp"
#include "bulwark/consensus/file_layer.hpp"
#include "s3_store.hpp"

namespace bulwark::backups {

namespace {

namespace fs = std::filesystem;

constexpr const char* draft_prefix = "bulwark-";

/// It never creates its own directory, because a missing one may be a file system that is not mounted.
class directory_store final : public object_store {
 public:
  explicit directory_store(fs::path root) : root_{std::move(root)} {}

  void put(const std::string& name, const std::string& content) override {
    const auto draft = root_ / "unfinished" / (draft_prefix + draw_secret().substr(0, 16)),
               target = root_ / name;
    const bool needs_head = name.contains('/');
    try {
      if (needs_head) require_head();
      create_folder("unfinished");
      create_folder(fs::path{name}.parent_path());
      if (!std::exchange(has_removed_drafts_, true)) remove_old_drafts();
      const auto output = files_.open(draft, consensus::open_mode::create);
      for (std::size_t written = 0; written < content.size();)
        written += output->write_some_at(std::string_view{content}.substr(written), written);
      output->sync();
      files_.rename(draft, target);
      files_.sync_directory(target.parent_path());
      if (needs_head) require_head();
    } catch (const std::system_error& problem) {
      std::error_code ignored;
      fs::remove(draft, ignored);
      throw archive_error{"cannot write " + target.string() + ": " + problem.code().message()};
    }
  }

  std::optional<std::string> get(const std::string& name) override try {
    require_root();
    if (!fs::is_regular_file(root_ / name)) return std::nullopt;
    const auto input = files_.open(root_ / name, consensus::open_mode::read);
    std::string content(std::min<std::uint64_t>(input->size(), object_bytes_max), '\0');
    content.resize(input->read_at(content, 0));
    return content;
  } catch (const std::system_error& problem) {
    throw archive_error{"cannot read " + (root_ / name).string() + ": " + problem.code().message()};
  }

  std::vector<listed_object> list(const std::string& folder) override try {
    require_root();
    std::vector<listed_object> objects;
    if (!fs::exists(root_ / folder)) return objects;
    for (const auto& entry : fs::directory_iterator{root_ / folder}) {
      std::error_code is_gone;
      const auto size = entry.file_size(is_gone);
      if (!is_gone) objects.push_back({folder + entry.path().filename().string(), size});
    }
    std::ranges::sort(objects, {}, &listed_object::name);
    return objects;
  } catch (const std::system_error& problem) {
    throw archive_error{"cannot list " + (root_ / folder).string() + ": " + problem.code().message()};
  }

  void remove(const std::string& name) override {
    std::error_code problem;
    fs::remove(root_ / name, problem);
    if (problem) throw archive_error{"cannot remove " + (root_ / name).string() + ": " + problem.message()};
  }

 private:
  void require_root() const {
    if (!fs::is_directory(root_)) throw archive_error{"there is no directory " + root_.string()};
  }

  /// An object that went to the empty mount point would be missing once the file system is back.
  void require_head() const {
    require_root();
    if (!fs::exists(root_ / head_name))
      throw archive_error{"the object head is missing from " + root_.string()};
  }

  void create_folder(const fs::path& relative) const {
    auto path = root_;
    for (const auto& part : relative)
      if (fs::create_directory(path /= part)) files_.sync_directory(path.parent_path());
  }

  /// A writer that was killed may have left them.
  void remove_old_drafts() const {
    std::error_code ignored;
    for (const auto& draft : fs::directory_iterator{root_ / "unfinished"})
      if (draft.path().filename().string().starts_with(draft_prefix) &&
          draft.last_write_time(ignored) < fs::file_time_type::clock::now() - std::chrono::hours{1})
        fs::remove(draft, ignored);
  }

  const fs::path root_;
  consensus::file_layer& files_ = consensus::system_files();
  bool has_removed_drafts_ = false;
};

}  // namespace

std::unique_ptr<object_store> open_store(const cluster::archive_access& access) {
  if (access.is_s3()) return open_s3_store(access);
  if (!access.location.starts_with('/'))
    throw archive_error{"the location of an archive must be a directory, or s3://BUCKET/PREFIX"};
  return std::make_unique<directory_store>(access.location);
}

}  // namespace bulwark::backups
