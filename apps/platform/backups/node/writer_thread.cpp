// SPDX-License-Identifier: BSD-3-Clause
#include "writer_thread.hpp"

#include <caf/all.hpp>
#include <fstream>
#include <thread>

namespace bulwark::backups {

namespace {

using namespace std::chrono_literals;

constexpr int writer_threads_max = 4;
constexpr duration archive_silence_max = 15s;
std::atomic<int> running_writers{0};

/// Records since when a call to the store has been under way.
class watched_store final : public object_store {
 public:
  watched_store(std::unique_ptr<object_store> store, std::atomic<instant>& busy_since)
      : store_{std::move(store)}, busy_since_{busy_since} {}

  void put(const std::string& name, const std::string& content) override {
    const auto call = watch();
    store_->put(name, content);
  }
  std::optional<std::string> get(const std::string& name) override {
    const auto call = watch();
    return store_->get(name);
  }
  std::vector<listed_object> list(const std::string& folder) override {
    const auto call = watch();
    return store_->list(folder);
  }
  void remove(const std::string& name) override {
    const auto call = watch();
    store_->remove(name);
  }

 private:
  [[nodiscard]] std::shared_ptr<void> watch() const {
    busy_since_ = std::chrono::steady_clock::now();
    return {nullptr, [this](void*) { busy_since_ = instant::max(); }};
  }

  const std::unique_ptr<object_store> store_;
  std::atomic<instant>& busy_since_;
};

}  // namespace

class writer_thread::work {
 public:
  work(caf::actor_addr actor, backup_state state)
      : actor_{std::move(actor)}, state_{std::move(state)}, progress_{state_.progress} {}

  void run(bool has_own_states) {
    const auto program = has_own_states ? program_id() : "";
    for (backoff delays{{.initial = 1s, .max = 10s}}; !is_stopped_; rest(delays.next(0.5))) try {
        write(program);
      } catch (const std::exception& problem) {
        publish({.error = problem.what()});
      }
  }

  void stop() {
    const std::lock_guard guard{mutex_};
    is_stopped_ = true;
    actor_ = nullptr;
    stopped_.notify_all();
  }

  [[nodiscard]] archive_progress progress() const {
    const std::lock_guard guard{mutex_};
    auto report = progress_;
    if (busy_since_.load() < std::chrono::steady_clock::now() - archive_silence_max && report.error.empty())
      report.error = "the archive has not answered a request for more than 15 s";
    return report;
  }

 private:
  void write(const std::string& program) {
    const auto& settings = state_.settings;
    sealed_store store{std::make_shared<watched_store>(open_store(settings.archive), busy_since_),
                       read_node_keys(settings.archive)};
    if (store.key_id() != settings.key_id)
      throw archive_error{settings.archive.key_files.front() + " has another key than the one with the ID " +
                          settings.key_id +
                          "; put that back, and rotate keys with `backups on` and a new file"};
    archive_writer writer{{std::bind_front(&work::run_in_actor, this), std::chrono::steady_clock::now},
                          std::move(store),
                          settings.schedule(),
                          state_.owner,
                          program};
    while (!is_stopped_) {
      const auto pause = writer.step();
      publish(writer.progress());
      rest(pause);
    }
  }

  void run_in_actor(const blocking_source::task& task) {
    auto result = std::make_shared<std::promise<std::string>>();
    auto outcome = result->get_future();
    tell(source_call{task, std::move(result)});
    while (outcome.wait_for(100ms) != std::future_status::ready && !is_stopped_) continue;
    if (is_stopped_) throw source_error{"the node no longer writes the archive"};
    if (const auto error = outcome.get(); !error.empty()) throw source_error{error};
  }

  void publish(archive_progress report) {
    std::unique_lock guard{mutex_};
    const bool has_new_point = report.newest_ms != 0 && report.newest_ms != progress_.newest_ms;
    if (report.newest_ms == 0) {
      // The archive has not been read, or has no point yet.
      report.newest_ms = progress_.newest_ms;
      if (report.archived.empty()) report.archived = progress_.archived;
    }
    if (report.contents.points == 0 && progress_.contents.points > 0) report.contents = progress_.contents;
    progress_ = std::move(report);
    guard.unlock();
    if (has_new_point) tell(backups_changed{});
  }

  template <class Message>
  void tell(Message message) {
    std::unique_lock guard{mutex_};
    const auto actor = caf::actor_cast<caf::actor>(actor_);
    guard.unlock();
    if (actor) caf::anon_send(actor, std::move(message));
  }

  void rest(duration pause) {
    std::unique_lock guard{mutex_};
    stopped_.wait_for(guard, pause, [this] { return is_stopped_.load(); });
  }

  caf::actor_addr actor_;
  const backup_state state_;
  mutable std::mutex mutex_;
  std::condition_variable stopped_;
  archive_progress progress_;
  std::atomic<bool> is_stopped_{};
  std::atomic<instant> busy_since_{instant::max()};
};

writer_thread::writer_thread(caf::actor_addr actor, const backup_state& state, bool has_own_states)
    : settings_version{state.settings_version}, work_{std::make_shared<work>(std::move(actor), state)} {
  if (running_writers >= writer_threads_max)
    throw archive_error{
        "earlier requests to an archive are still blocked; repair its file system, or restart the node"};
  ++running_writers;
  std::thread{[own = work_, has_own_states] {
    ::pthread_setname_np(::pthread_self(), "archive writer");
    own->run(has_own_states);
    --running_writers;
  }}.detach();
}

writer_thread::~writer_thread() { work_->stop(); }

archive_progress writer_thread::progress() const { return work_->progress(); }

std::string program_id() {
  std::ifstream executable{"/proc/self/exe", std::ios::binary};
  consensus::snapshot_hasher hasher;
  std::string piece(1u << 20, '\0');
  while (executable.read(piece.data(), std::ssize(piece)).gcount() > 0)
    hasher.add(std::string_view{piece}.substr(0, static_cast<std::size_t>(executable.gcount())));
  return std::to_string(hasher.hash());
}

std::vector<archive_key> read_node_keys(const cluster::archive_access& archive) {
  std::vector<archive_key> keys;
  for (const auto& file : archive.key_files)
    if (std::error_code ignored; keys.empty() || std::filesystem::exists(file, ignored))
      keys.emplace_back(file);
  if (keys.empty()) throw archive_error{"an archive is encrypted; name its key with --key-file"};
  return keys;
}

}  // namespace bulwark::backups
