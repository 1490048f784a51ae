// SPDX-License-Identifier: BSD-3-Clause
#include "checked_state.hpp"

#include <array>
#include <charconv>
#include <random>

namespace bulwark::load {

namespace {

/// Its time to live is taken back: the value must stay.
constexpr std::string_view write_script =
    "redis.call('SET', KEYS[1], ARGV[1], 'PX', 1) return redis.call('PERSIST', KEYS[1])";
constexpr std::string_view increment_script =
    "local next = (redis.call('GET', KEYS[1]) or 0) + 1 redis.call('SET', KEYS[1], next) return next";
constexpr std::string_view link_script =
    "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end redis.call('SET', KEYS[1], ARGV[2]) return 1";
constexpr std::string_view turn_script =
    "return redis.call('SET', KEYS[2], '', 'NX', 'PX', ARGV[1]) and redis.call('INCR', KEYS[1]) or 0";

/// One client: chooses operations at random, tells the models what it does and what came of it.
class load_client {
 public:
  load_client(checked_state& shared, std::size_t number, const std::stop_token& stop)
      : shared_(shared),
        number_(number),
        stop_(stop),
        connection_(shared.connection(number)),
        random_(shared.options.seed * 0x9E3779B97F4A7C15ULL + number),
        padding_(shared.options.value_bytes, 'x') {}

  void run() {
    for (std::uint64_t turn = 1; !stop_.stop_requested(); ++turn) {
      // A node that came back gets its clients back.
      if (turn % 256 == 0) connection_.go_home();
      step();
      if (failed_) {
        rest(std::chrono::milliseconds(10));
      } else if (shared_.options.pause > duration{}) {
        rest(shared_.options.pause);
      }
    }
  }

 private:
  void step() {
    failed_ = false;
    if (shared_.options.scripts_and_expiry && random_() % 8 == 0) return take_turn();
    const auto dice = random_() % 100;
    if (dice < 45) {
      write(own_register());
    } else if (dice < 60) {
      failed_ = !shared_.check(connection_, own_register());
    } else if (dice < 75) {
      failed_ = !shared_.check(connection_, any(shared_.registers));
    } else if (dice < 90 || shared_.chains.empty()) {
      increment(any(shared_.counters));
    } else {
      extend(any(shared_.chains));
    }
  }

  void write(checked_key<register_model>& key) {
    std::uint64_t value = 0;
    {
      const std::lock_guard lock(key.guard);
      value = key.model.begin_write();
    }
    const auto text = std::to_string(value) + ":" + padding_;
    const auto result =
        by_script() ? call({"EVAL", write_script, "1", key.name, text}) : call({"SET", key.name, text});
    const std::lock_guard lock(key.guard);
    if (const auto found = key.model.end_write(value, result.what)) shared_.report(key.name, *found);
  }

  void increment(checked_key<counter_model>& key) {
    read_token token;
    {
      const std::lock_guard lock(key.guard);
      token = key.model.begin_increment();
    }
    const auto result =
        by_script() ? call({"EVAL", increment_script, "1", key.name}) : call({"INCR", key.name});
    const auto value = static_cast<std::uint64_t>(result.answer.number);
    const std::lock_guard lock(key.guard);
    const auto found = key.model.end_increment(token, result.what, value);
    if (!found) return;
    shared_.report(key.name, *found);
    if (found->kind == fault_kind::lost) key.model.accept_loss(value);
  }

  void extend(checked_key<chain_model>& key) {
    const auto held = shared_.get(connection_, key.name);
    failed_ = !held;
    if (!held) return;
    if (held->is_nil()) {
      // The first link of a chain needs something to replace. SETNX may be repeated by anybody.
      call({"SETNX", key.name, "0"});
      return;
    }
    std::uint64_t expected = 0;
    const auto& text = held->text;
    if (std::from_chars(text.data(), text.data() + text.size(), expected).ec != std::errc{}) return;
    std::uint64_t value = 0;
    {
      const std::lock_guard lock(key.guard);
      value = key.model.begin_link(expected);
    }
    const auto next = std::to_string(value);
    const auto result = by_script() ? call({"EVAL", link_script, "1", key.name, text, next})
                                    : call({"CAS", key.name, text, next});
    const std::lock_guard lock(key.guard);
    if (const auto found = key.model.end_link(value, result.what, result.answer.number == 1)) {
      shared_.report(key.name, *found);
    }
  }

  /// Mostly it only looks, so that it is reads that meet the end of a turn.
  void take_turn() {
    if (random_() % 4 != 0) {
      failed_ = !shared_.check_turn(connection_);
      return;
    }
    auto& key = shared_.turns;
    std::unique_lock lock(key.guard);
    const auto token = key.model.begin();
    lock.unlock();
    const auto sent = std::chrono::steady_clock::now();
    const auto result = call({"EVAL", turn_script, "2", key.name, shared_.turn_held,
                              std::to_string(turn_model::time_to_live.count())});
    if (!result.done() || result.answer.number == 0) return;
    const auto turn = static_cast<std::uint64_t>(result.answer.number);
    lock.lock();
    if (const auto found = key.model.end_take(token, turn, sent, std::chrono::steady_clock::now()))
      shared_.report(key.name, *found);
  }

  bool by_script() { return shared_.options.scripts_and_expiry && random_() % 2 == 0; }

  /// Sends one write and counts what came of it.
  call_result call(std::initializer_list<std::string_view> arguments) {
    auto result = shared_.call(connection_, arguments, true);
    failed_ = !result.done();
    return result;
  }

  void rest(duration length) {
    std::unique_lock lock(resting_);
    wake_.wait_for(lock, stop_, length, [] { return false; });
  }

  checked_key<register_model>& own_register() {
    const auto per_client = shared_.options.registers_per_client;
    return shared_.registers[number_ * per_client + random_() % per_client];
  }

  template <class Keys>
  typename Keys::reference any(Keys& keys) {
    return keys[random_() % keys.size()];
  }

  checked_state& shared_;
  const std::size_t number_;
  const std::stop_token& stop_;
  client connection_;
  std::mt19937_64 random_;
  const std::string padding_;
  std::mutex resting_;
  std::condition_variable_any wake_;
  bool failed_ = false;  ///< the last operation was not done: rest before the next
};

}  // namespace

void run_client(checked_state& shared, std::size_t number, const std::stop_token& stop) {
  load_client(shared, number, stop).run();
}

}  // namespace bulwark::load
