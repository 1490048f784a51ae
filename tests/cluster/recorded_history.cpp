// SPDX-License-Identifier: BSD-3-Clause
#include "recorded_history.hpp"

#include <functional>
#include <optional>
#include <random>

#include "bulwark/load/client.hpp"
#include "bulwark/load/local_cluster.hpp"
#include "bulwark/load/models.hpp"

namespace bulwark::cluster_test {

namespace {

constexpr const char* lock_key = "history:lock";
constexpr const char* companion_key = "history:held";
constexpr const char* ended = "ended ";

constexpr std::string_view read_script = "return redis.call('GET', KEYS[1])";
constexpr std::string_view replace_script =
    "local before = redis.call('GET', KEYS[1]) redis.call('PSETEX', KEYS[1], 1, ARGV[1]) "
    "redis.call('PERSIST', KEYS[1]) return before";
constexpr std::string_view compare_script =
    "local before = redis.call('GET', KEYS[1]) or '' "
    "if before == ARGV[2] then redis.call('SET', KEYS[1], ARGV[1]) end return before";
constexpr std::string_view lock_script =
    "local before = redis.call('MGET', KEYS[1], KEYS[2]) "
    "if redis.call('SET', KEYS[2], '', 'NX', 'PX', ARGV[2]) then redis.call('SET', KEYS[1], ARGV[1]) end "
    "return before";

/// Of a key, or of the lock with its companion.
std::string value_in(const load::reply& told) {
  if (told.elements.empty()) return told.text;
  const auto& value = told.elements.at(0).text;
  return !value.empty() && told.elements.at(1).is_nil() ? ended + value : value;
}

/// One command by itself, or alone in a transaction, which must make no difference.
load::call_result call(load::client& caller, std::initializer_list<std::string_view> command,
                       bool in_transaction) {
  if (!in_transaction) return caller.call(command);
  auto result = caller.call({"MULTI"});
  if (result.done()) result = caller.call(command);
  if (!result.done()) {
    caller.move_on();  // forgets the transaction
    result.what = load::outcome::refused;
    return result;
  }
  result = caller.call({"EXEC"});
  if (result.done()) result.answer = load::reply{result.answer.elements.at(0)};
  return result.done() && result.answer.is_error() ? load::judge_error(result.answer) : result;
}

}  // namespace

/// One client. Its operations return the value that they found, if they were done.
class recorded_history::worker {
 public:
  worker(recorded_history& history, std::size_t index)
      : history_{history},
        caller_{{.endpoints = history.options_.endpoints,
                 .first = index,
                 .request_timeout = history.options_.request_timeout}},
        random_{history.options_.seed + index} {}

  void run() {
    while (!history_.stops_) {
      if (step())
        ++history_.done_;
      else
        std::this_thread::sleep_for(std::chrono::milliseconds(10));  // nobody serves: no hurry
      std::this_thread::sleep_for(history_.options_.pause);
    }
  }

  std::optional<std::string> read(const std::string& key) {
    if (random_() % 2 == 0) return record(key, {"GET", key});
    return record(key, {"EVAL_RO", read_script, "1", key});
  }

  std::optional<std::string> look_at_lock() { return record(lock_key, {"MGET", lock_key, companion_key}); }

 private:
  std::optional<std::string> step() {
    const auto key = history_.key(random_() % history_.options_.keys);
    auto value = std::to_string(++history_.written_) + ":";
    value.resize(std::max(value.size(), history_.options_.value_bytes), 'x');
    const auto dice = random_() % 12;
    if (dice < 3) return read(key);
    if (dice < 6) return record(key, {"GETSET", key, value}, value);
    if (dice < 8) return replace_by_digest(key, value);
    if (dice < 9) return compare_and_set(key, value);
    return dice < 11 ? look_at_lock() : take_lock(value);
  }

  /// The script is loaded once: it must outlast all faults, as a key does.
  std::optional<std::string> replace_by_digest(const std::string& key, const std::string& value) {
    if (digest_.empty()) {
      const auto loaded = caller_.call({"SCRIPT", "LOAD", replace_script});
      if (!loaded.done()) return std::nullopt;
      digest_ = loaded.answer.text;
    }
    return record(key, {"EVALSHA", digest_, "1", key, value}, value);
  }

  std::optional<std::string> compare_and_set(const std::string& key, const std::string& value) {
    const auto expected = read(key);
    if (!expected) return std::nullopt;
    return record(key, {"EVAL", compare_script, "1", key, value, *expected}, value,
                  [&](const std::string& found) { return found == *expected; });
  }

  std::optional<std::string> take_lock(const std::string& value) {
    using times = load::turn_model;
    {
      const auto lock = history_.present();
      history_.ends_.emplace_back(std::chrono::steady_clock::now() + times::time_to_live - times::slack,
                                  value);
    }
    const auto time_to_live = std::to_string(times::time_to_live.count());
    return record(lock_key, {"EVAL", lock_script, "2", lock_key, companion_key, value, time_to_live}, value,
                  [](const std::string& found) { return found.empty() || found.starts_with(ended); });
  }

  /// A write whose `condition` does not hold of what it found was a read.
  std::optional<std::string> record(const std::string& key, std::initializer_list<std::string_view> command,
                                    const std::string& written = {},
                                    const std::function<bool(const std::string&)>& condition = {}) {
    auto& checker = history_.checker_;
    auto lock = history_.present();
    const auto as_read = checker.begin_read(key);
    const auto as_write = written.empty() ? as_read : checker.begin_write(key, written);
    lock.unlock();
    const auto result = call(caller_, command, random_() % 3 == 0);
    lock = history_.present();
    if (!result.expected) history_.complaint_ = result.error;
    if (result.what == load::outcome::refused) checker.forget(as_write);
    if (!result.done()) return std::nullopt;
    const auto found = value_in(result.answer);
    const bool has_written = !condition || condition(found);
    checker.end(has_written ? as_write : as_read, found);
    if (!has_written) checker.forget(as_write);
    return found;
  }

  recorded_history& history_;
  load::client caller_;
  std::mt19937_64 random_;
  std::string digest_;
};

recorded_history::recorded_history(history_options options) : options_{std::move(options)} {
  for (std::size_t i = 0; i < options_.clients; ++i)
    threads_.emplace_back([this, i] { worker{*this, i}.run(); });
}

recorded_history::~recorded_history() { stop(); }

void recorded_history::stop() {
  stops_ = true;
  for (auto& one : threads_)
    if (one.joinable()) one.join();
}

bool recorded_history::await_more(std::uint64_t operations, duration patience) const {
  const auto wanted = done() + operations;
  return load::eventually(patience, [&] { return done() >= wanted; });
}

std::unique_lock<std::mutex> recorded_history::present() {
  std::unique_lock lock{mutex_};
  for (; !ends_.empty() && ends_.front().first <= std::chrono::steady_clock::now(); ends_.pop_front())
    checker_.begin_write(lock_key, ended + ends_.front().second);
  return lock;
}

bool recorded_history::read_all(duration patience) {
  worker reader{*this, 0};
  for (std::size_t i = 0; i < options_.keys; ++i)
    if (!load::eventually(patience, [&] { return reader.read(key(i)).has_value(); })) return false;
  return load::eventually(patience, [&] {
    const auto seen = reader.look_at_lock();
    return seen && (seen->empty() || seen->starts_with(ended));
  });
}

}  // namespace bulwark::cluster_test
