// SPDX-License-Identifier: BSD-3-Clause
#include <charconv>

#include "bulwark/kv/core/conversation.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "foreign_data.hpp"
#include "src/words.hpp"
#include "value_reader.hpp"

namespace bulwark::kv {

namespace {

/// Returns the error of the command, or an empty string on success.
std::string run_for_import(machine& store, command_id command, std::string_view argument) {
  batch_writer writer{{}, {.is_extended = true, .is_typed = true}};
  writer.add(command, std::array{argument});
  auto batch = std::move(writer).take();
  store.stamp(batch);
  const auto answer = store.apply(batch);
  wire_reader in{answer};
  in.take<std::uint32_t>();
  return in.take<std::uint8_t>() == '-' ? in.take<std::string>() : "";
}

/// Redis stores a HyperLogLog as a string with a header of 16 bytes, whose fifth byte selects one of two
/// encodings.
bool is_hyperloglog(std::string_view value) {
  return value.size() >= 16 && value.starts_with("HYLL") && (value[4] == 0 || value[4] == 1);
}

class rdb_importer {
 public:
  rdb_importer(const std::function<std::string()>& next_piece, machine& store, store_state& state)
      : in_{{}, next_piece}, store_{store}, state_{state} {}

  import_report run() try {
    constexpr int first_version_with_checksum = 5;
    const auto version = read_version();
    for (auto type = in_.byte(); rdb::opcode{type} != rdb::opcode::end; type = in_.byte()) read_record(type);
    const auto actual = in_.checksum_so_far();
    const auto expected =
        version < first_version_with_checksum ? 0 : static_cast<std::uint64_t>(in_.integer(8));
    rdb::require(expected == 0 || expected == actual,
                 "the checksum of the file is wrong, so any key may be damaged");
    if (!in_.at_end()) {
      const auto next = in_.byte();  // An append-only file continues with a command or a comment.
      rdb::require(next == '*' || next == '#', "more data follows the end of the RDB file");
      throw std::runtime_error{std::string{append_only_error}};
    }
    if (hyperloglogs_ > named_hyperloglogs_max)
      report_.warnings.push_back(std::to_string(hyperloglogs_ - named_hyperloglogs_max) +
                                 " more keys hold a HyperLogLog");
    return std::move(report_);
  } catch (const rdb::format_error& error) {
    throw std::runtime_error{place() + ": " + (refusal_.empty() ? "" : refusal_ + ", and ") + error.what()};
  }

 private:
  static constexpr std::size_t named_hyperloglogs_max = 20;

  [[nodiscard]] std::string place() const {
    auto text = "at byte " + std::to_string(in_.position());
    if (!key_) return text;
    return text + (is_in_key_ ? ", in " : ", after ") + key_label();
  }

  [[nodiscard]] std::string key_label() const {
    std::string text = "the key";
    append_quoted(text, quotable(key_->second));
    return text + " of database " + std::to_string(key_->first);
  }

  /// A newer version is read too, because new encodings get new numbers, which are refused when they occur.
  int read_version() {
    const auto header = in_.bytes(9);
    const std::string_view product = header.starts_with("VALKEY") ? "VALKEY" : "REDIS";
    if (product == "VALKEY") source_ = rdb::dialect::valkey;
    int version = 0;
    std::from_chars(header.data() + product.size(), header.data() + header.size(), version);
    rdb::require(header.starts_with(product) && version > 0, "this is not an RDB file");
    return version;
  }

  void read_attribute() {
    const auto name = in_.string();
    const auto value = in_.string();
    // Such a file is valid by itself, but lacks all writes since the append-only file was last rewritten.
    if (name == "aof-base" && value == "1") throw std::runtime_error{std::string{append_only_error}};
  }

  void read_library() {
    const auto code = in_.string();
    const auto error =
        run_for_import(store_, find_command(std::array<std::string_view, 2>{"function", "load"})->id, code);
    if (error.empty()) return;
    std::string label = "the function library";
    append_quoted(label, quotable(code.substr(0, code.find('\n'))));
    report_.skipped.push_back(label + ": " + error);
  }

  /// Modules write such a record even if nobody has used them.
  void read_module_data() {
    report_.warnings.push_back("the data that the module " + rdb::read_module_type(in_) +
                               " keeps outside of keys, such as indexes, is not imported");
    rdb::skip_module_fields(in_);
  }

  void read_record(std::uint8_t type) {
    using rdb::opcode;
    switch (opcode{type}) {
      case opcode::database: database_ = in_.length(); return;
      case opcode::expiry_ms: expiry_ = in_.integer(8); return;
      case opcode::expiry_seconds: expiry_ = 1000 * in_.integer(4); return;
      case opcode::idle_time: return rdb::skip_lengths(in_, 1);
      case opcode::table_sizes: return rdb::skip_lengths(in_, 2);
      case opcode::slot_sizes: return rdb::skip_lengths(in_, 3);
      case opcode::frequency: in_.byte(); return;
      case opcode::attribute: return read_attribute();
      case opcode::key_metadata:
        if (source_ == rdb::dialect::valkey) return rdb::skip_slot_migration(in_);
        return rdb::skip_key_metadata(in_);
      case opcode::library: return read_library();
      case opcode::early_library:
        throw rdb::format_error{"functions of a release candidate of Redis 7.0 are not supported"};
      case opcode::module_data: return read_module_data();
      default: return read_key(type);
    }
  }

  void read_key(std::uint8_t type) {
    key_ = {database_, in_.string()};
    const auto& key = key_->second;
    is_in_key_ = true;
    if (database_ >= database_count) refusal_ = "only the databases 0 to 15 exist";
    if (key.size() > limits_.key_bytes_max) refusal_ = "the key is longer than 64 KiB";
    const auto database = static_cast<std::uint8_t>(database_);
    rdb::require(!refusal_.empty() || state_.database(database).look(key) == nullptr, "the key occurs twice");
    const auto value = rdb::read_value(
        in_, type,
        {.element_bytes_max = limits_.batches.value_bytes_max, .source = source_, .refusal = &refusal_});
    const auto refusal = std::exchange(refusal_, {});
    is_in_key_ = false;
    const auto expiry = std::exchange(expiry_, std::nullopt);
    const auto deadline = expiry ? state_.clock.from_wall(*expiry) : 0;
    if (expiry && deadline <= state_.clock.time) return;
    if (!refusal.empty()) return report_.skipped.push_back(key_label() + ": " + refusal);
    if (is_hyperloglog(value.value) && ++hyperloglogs_ <= named_hyperloglogs_max)
      report_.warnings.push_back(key_label() +
                                 " holds a HyperLogLog; it is imported as a string, but PFADD, PFCOUNT and "
                                 "PFMERGE are not supported");
    auto& keys = state_.writable_database(database);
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
  std::string refusal_;  ///< The reason why the store cannot hold the current key.
  rdb::dialect source_ = rdb::dialect::redis;
  std::size_t hyperloglogs_ = 0;
  import_report report_;
};

}  // namespace

void machine::import_rdb(const std::function<std::string()>& next_piece) {
  const auto report = import_supported(next_piece);
  if (!report.skipped.empty()) throw std::runtime_error{report.skipped.front()};
}

import_report machine::import_supported(const std::function<std::string()>& next_piece) {
  run_for_import(*this, command_id::tick, "0");  // This sets the clock by which expiry times are converted.
  auto report = rdb_importer{next_piece, *this, state_}.run();
  publish();
  return report;
}

}  // namespace bulwark::kv
