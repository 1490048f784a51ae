// SPDX-License-Identifier: BSD-3-Clause
#include "simulated_engine.hpp"

#include <atomic>

#include "bulwark/actors/core/wire.hpp"
#include "checked_file.hpp"
#include "core/rows/row_pages.hpp"
#include "log/log_files.hpp"
#include "map_view.hpp"

namespace bulwark::consensus::rows {

namespace {

/// A commit that was interrupted leaves a second file.
void remove_simulated_files(file_layer& files, std::filesystem::path path) {
  files.remove(path);
  files.remove(path += ".tmp");
}

std::string encode_rows(const map_view& content) {
  std::string saved;
  for (const auto& [name, value] : content.rows) wire_writer{saved}.write(name, value);
  return saved;
}

/// A database and its views share this.
struct simulated_file {
  ~simulated_file() {
    try {
      if (is_temporary) remove_simulated_files(files, path);
    } catch (const std::exception&) {
      // The next database at this path replaces the file.
    }
  }

  std::shared_ptr<const void> claim;
  file_layer& files;
  std::filesystem::path path;
  std::function<void()> before_read;
  std::atomic<bool> is_temporary = false;
};

struct simulated_view final : row_view {
  std::optional<std::string> get(std::string_view name) const override {
    if (source->before_read) source->before_read();
    return content.get(name);
  }
  /// As with a filter in front of the files, only a missing row is known at once.
  std::optional<std::string> get_cached(std::string_view name) const override {
    if (content.rows.contains(name)) throw not_cached{};
    return std::nullopt;
  }

  std::unique_ptr<row_cursor> open(row_range range, direction order) const override {
    if (source->before_read) source->before_read();
    return content.open(std::move(range), order);
  }

  std::shared_ptr<simulated_file> source;
  map_view content;
};

class simulated_database final : public row_database {
 public:
  simulated_database(std::shared_ptr<simulated_file> source, std::string_view saved)
      : file_bytes_{saved.size()} {
    current_->source = std::move(source);
    write_page(saved, current_->content);
  }

  std::shared_ptr<const row_view> pin() override {
    const std::lock_guard guard{mutex_};
    return current_;
  }

  void commit(const std::function<void(row_batch&)>& fill) override {
    const auto next = std::make_shared<simulated_view>(*current_);
    fill(next->content);
    const auto saved = encode_rows(next->content);
    const std::lock_guard guard{mutex_};
    current_ = next;  // As in RocksDB, the changes are visible even if they fail to become durable.
    file_bytes_ = saved.size();
    write_checked_file(next->source->files, next->source->path, saved);
  }

  void compact(std::atomic<bool>& /*is_cancelled*/) override {}  // The file never has old values.

  void clone_to(const std::filesystem::path& path) const override {
    const std::lock_guard guard{mutex_};
    write_checked_file(current_->source->files, path, encode_rows(current_->content));
  }
  void discard_files(const row_range& /*range*/) override {}  // The only file also has the reserved rows.

  void set_temporary(bool is_temporary) override {
    const std::lock_guard guard{mutex_};
    current_->source->is_temporary = is_temporary;
  }

  database_usage usage() const override { return {.file_bytes = file_bytes_}; }

  std::vector<std::string> list_files() const override { return {"rows"}; }
  void verify_file(const std::string& /*name*/) const override {
    const std::lock_guard guard{mutex_};
    const auto& source = *current_->source;
    if (!read_checked_file(source.files, source.path))
      throw log_failure{log_error::damaged, source.path.string() + ": the database is missing"};
  }

 private:
  std::atomic<std::uint64_t> file_bytes_;
  mutable std::mutex mutex_;
  std::shared_ptr<simulated_view> current_ = std::make_shared<simulated_view>();
};

class simulated_engine final : public row_engine {
 public:
  simulated_engine(file_layer& files, std::function<void()> before_read)
      : files_{files}, before_read_{std::move(before_read)} {}

  std::shared_ptr<row_database> create(const std::filesystem::path& path) override {
    auto source = claim_file(path);
    write_checked_file(files_, path, {});
    return std::make_shared<simulated_database>(std::move(source), "");
  }

  std::shared_ptr<row_database> open(const std::filesystem::path& path) override {
    auto source = claim_file(path);
    const auto saved = read_checked_file(files_, path);
    if (!saved) throw log_failure{log_error::damaged, path.string() + ": the database is missing"};
    return std::make_shared<simulated_database>(std::move(source), *saved);
  }

  void remove(const std::filesystem::path& path) override try {
    const auto claimed = claim(path);
    remove_simulated_files(files_, path);
  } catch (const std::system_error& error) {
    throw to_log_failure(error, path.parent_path());
  }

 private:
  std::shared_ptr<simulated_file> claim_file(const std::filesystem::path& path) {
    return std::shared_ptr<simulated_file>{new simulated_file{claim(path), files_, path, before_read_}};
  }

  file_layer& files_;
  const std::function<void()> before_read_;
};

}  // namespace

std::shared_ptr<row_engine> make_simulated_engine(file_layer& files, std::function<void()> before_read) {
  return std::make_shared<simulated_engine>(files, std::move(before_read));
}

}  // namespace bulwark::consensus::rows
