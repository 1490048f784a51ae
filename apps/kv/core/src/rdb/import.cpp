// SPDX-License-Identifier: BSD-3-Clause
#include <charconv>

#include "bulwark/kv/core/conversation.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "src/words.hpp"
#include "value_reader.hpp"

namespace bulwark::kv {

namespace {

void run_for_import(machine& store, command_id command, std::string_view argument) {
  batch_writer writer{{}, {.is_extended = true, .is_typed = true}};
  writer.add(command, std::array{argument});
  auto batch = std::move(writer).take();
  store.stamp(batch);
  const auto answer = store.apply(batch);
  wire_reader in{answer};
  in.take<std::uint32_t>();
  if (in.take<std::uint8_t>() == '-') throw rdb::format_error{in.take<std::string>()};
}

class rdb_importer {
 public:
  rdb_importer(const std::function<std::string()>& next_piece, machine& store, store_state& state)
      : in_{{}, next_piece}, store_{store}, state_{state} {}

  void run() try {
    constexpr int first_version_with_checksum = 5;
    const auto version = read_version();
    for (auto type = in_.byte(); rdb::opcode{type} != rdb::opcode::end; type = in_.byte()) read_record(type);
    const auto actual = in_.checksum_so_far();
    const auto expected =
        version < first_version_with_checksum ? 0 : static_cast<std::uint64_t>(in_.integer(8));
    rdb::require(expected == 0 || expected == actual,
                 "the checksum of the file is wrong, so any key may be damaged");
    rdb::require(in_.at_end(),
                 "more data follows the end; if this is an append-only file, use SAVE to get an RDB file");
  } catch (const rdb::format_error& error) {
    throw std::runtime_error{place() + ": " + error.what()};
  }

 private:
  [[nodiscard]] std::string place() const {
    auto text = "at byte " + std::to_string(in_.position());
    if (!key_) return text;
    text += is_in_key_ ? ", in the key" : ", after the key";
    append_quoted(text, quotable(key_->second));
    return text + " of database " + std::to_string(key_->first);
  }

  int read_version() {
    const auto header = in_.bytes(9);
    int version = 0;
    std::from_chars(header.data() + 5, header.data() + header.size(), version);
    rdb::require(header.starts_with("REDIS") && version > 0, "this is not an RDB file");
    rdb::require(version <= rdb::newest_version, "the format is newer than that of Redis 7");
    return version;
  }

  void skip_lengths(int count) {
    for (; count > 0; --count) in_.length();
  }

  void read_record(std::uint8_t type) {
    using rdb::opcode;
    switch (opcode{type}) {
      case opcode::database: database_ = in_.length(); return;
      case opcode::expiry_ms: expiry_ = in_.integer(8); return;
      case opcode::expiry_seconds: expiry_ = 1000 * in_.integer(4); return;
      case opcode::idle_time: return skip_lengths(1);
      case opcode::table_sizes: return skip_lengths(2);
      case opcode::slot_sizes: return skip_lengths(3);
      case opcode::frequency: in_.byte(); return;
      case opcode::attribute:
        in_.string();
        in_.string();
        return;
      case opcode::library:
        return run_for_import(store_, find_command(std::array<std::string_view, 2>{"function", "load"})->id,
                              in_.string());
      case opcode::early_library:
        throw rdb::format_error{"functions of a release candidate of Redis 7.0 are not supported"};
      case opcode::module_data: throw rdb::format_error{"the data of modules is not supported"};
      default: return read_key(type);
    }
  }

  void read_key(std::uint8_t type) {
    key_ = {database_, in_.string()};
    const auto& key = key_->second;
    is_in_key_ = true;
    rdb::require(database_ < database_count, "only the databases 0 to 15 exist");
    rdb::require(key.size() <= limits_.key_bytes_max, "the key is longer than 64 KiB");
    auto& keys = state_.writable_database(static_cast<std::uint8_t>(database_));
    rdb::require(keys.look(key) == nullptr, "the key occurs twice");
    const auto value = rdb::read_value(in_, type, {limits_.batches.value_bytes_max});
    is_in_key_ = false;
    const auto expiry = std::exchange(expiry_, std::nullopt);
    const auto deadline = expiry ? state_.clock.from_wall(*expiry) : 0;
    if (expiry && deadline <= state_.clock.time) return;
    if (!value.elements)
      keys.put(key, value.value, deadline);
    else if (!value.elements->empty())
      keys.put_collection(key, value.kind, *value.elements, deadline);
  }

  rdb::input in_;
  machine& store_;
  store_state& state_;
  const conversation_limits limits_{};
  std::uint64_t database_ = 0;
  std::optional<std::int64_t> expiry_;
  std::optional<std::pair<std::uint64_t, std::string>> key_;  ///< The latest key and its database.
  bool is_in_key_ = false;
};

}  // namespace

void machine::import_rdb(const std::function<std::string()>& next_piece) {
  run_for_import(*this, command_id::tick, "0");  // This sets the clock by which expiry times are converted.
  rdb_importer{next_piece, *this, state_}.run();
  publish();
}

}  // namespace bulwark::kv
