// SPDX-License-Identifier: BSD-3-Clause
#include "virtual_disk.hpp"

#include <algorithm>
#include <cerrno>
#include <system_error>

namespace bulwark::testkit::detail {

namespace {

constexpr std::size_t sector_bytes = 512;
/// A disk that is at least this fast stops the whole process during a sync.
constexpr duration fast_sync_time = std::chrono::microseconds{500};
constexpr std::uint64_t fast_bytes_per_second = 100'000'000;

void write_into(std::string& contents, std::uint64_t offset, std::string_view data) {
  if (contents.size() < offset + data.size()) contents.resize(offset + data.size());
  contents.replace(offset, data.size(), data);
}

[[noreturn]] void throw_no_such_file(const std::filesystem::path& path) {
  throw std::system_error{ENOENT, std::generic_category(), path.string()};
}

}  // namespace

struct virtual_disk::inode {
  std::string contents;
  std::string durable;
  std::vector<std::pair<std::uint64_t, std::string>> unsynced_writes;
};

class virtual_disk::open_file final : public consensus::file {
 public:
  open_file(virtual_disk& disk, std::shared_ptr<inode> node, bool is_log)
      : disk_{disk}, node_{std::move(node)}, is_log_{is_log} {}

  std::size_t read_at(std::span<char> out, std::uint64_t offset) override {
    if (offset >= size()) return 0;
    return node_->contents.copy(out.data(), out.size(), offset);
  }

  std::size_t write_some_at(std::string_view data, std::uint64_t offset) override {
    write_into(node_->contents, offset, data);
    disk_.unpaid_bytes_ += data.size();
    // Zeros only prepare a segment.
    if (is_log_ && data.find_first_not_of('\0') != std::string_view::npos) disk_.bytes_logged_ += data.size();
    disk_.issue([node = node_, offset, copy = std::string{data}]() mutable {
      node->unsynced_writes.emplace_back(offset, std::move(copy));
    });
    return data.size();
  }

  void sync() override {
    disk_.issue_sync([node = node_] {
      for (const auto& [offset, data] : node->unsynced_writes) write_into(node->durable, offset, data);
      node->unsynced_writes.clear();
    });
  }

  std::uint64_t size() override { return node_->contents.size(); }

 private:
  virtual_disk& disk_;
  const std::shared_ptr<inode> node_;
  const bool is_log_;
};

bool virtual_disk::is_slow() const {
  return sync_time_ > fast_sync_time || bytes_per_second_ < fast_bytes_per_second;
}

duration virtual_disk::wait_time() const {
  return is_slow() ? sync_time_ + transfer_time(unpaid_bytes_, bytes_per_second_) : duration::zero();
}

void virtual_disk::issue(std::function<void()> apply) {
  in_progress_.push_back({busy_until_, std::move(apply)});
  apply_due_operations();
}

void virtual_disk::issue_sync(std::function<void()> apply) {
  ++syncs_;
  const auto mean = std::min(sync_time_, fast_sync_time);
  busy_until_ =
      std::max(busy_until_, world_.now()) + uniform_duration(random_, mean / 5, 2 * mean - mean / 5);
  if (!is_slow()) busy_until_ += transfer_time(std::exchange(unpaid_bytes_, 0), bytes_per_second_);
  issue(std::move(apply));
}

void virtual_disk::apply_due_operations() {
  for (; !in_progress_.empty() && in_progress_.front().due <= world_.now(); in_progress_.pop_front())
    in_progress_.front().apply();
}

std::size_t virtual_disk::cut_power() {
  apply_due_operations();
  in_progress_.clear();
  const bool tears = random_.below(2) == 0;
  std::size_t lost_sectors = 0;
  for (const auto& [name, node] : durable_names_) {
    for (const auto& [offset, data] : std::exchange(node->unsynced_writes, {})) {
      for (std::size_t position = 0; position < data.size();) {
        const auto sector =
            std::string_view{data}.substr(position, sector_bytes - (offset + position) % sector_bytes);
        if (tears && random_.below(2) == 0) {
          write_into(node->durable, offset + position, sector);
        } else {
          ++lost_sectors;
        }
        position += sector.size();
      }
    }
    node->contents = node->durable;
  }
  names_ = durable_names_;
  return lost_sectors;
}

std::unique_ptr<consensus::file> virtual_disk::open(const std::filesystem::path& path,
                                                    consensus::open_mode mode) {
  if (mode == consensus::open_mode::create) names_[path] = std::make_shared<inode>();
  if (!names_.contains(path)) throw_no_such_file(path);
  const bool is_log = path.filename().string().find("snap") == std::string::npos;
  return std::make_unique<open_file>(*this, names_.at(path), is_log);
}

void virtual_disk::rename(const std::filesystem::path& from, const std::filesystem::path& to) {
  const auto entry = names_.extract(from);
  if (!entry) throw_no_such_file(from);
  names_[to] = entry.mapped();
}

void virtual_disk::remove(const std::filesystem::path& path) { names_.erase(path); }

void virtual_disk::sync_directory(const std::filesystem::path&) {
  issue_sync([this, names = names_] { durable_names_ = names; });
}

std::vector<std::string> virtual_disk::list(const std::filesystem::path& path) {
  std::vector<std::string> entries;
  for (const auto& [name, node] : names_)
    if (const std::filesystem::path file{name}; file.parent_path() == path)
      entries.push_back(file.filename());
  return entries;
}

bool virtual_disk::exists(const std::filesystem::path& path) const {
  const auto directory = path.string() + '/';
  const auto first_inside = names_.lower_bound(directory);
  return names_.contains(path) ||
         (first_inside != names_.end() && first_inside->first.starts_with(directory));
}

}  // namespace bulwark::testkit::detail
