// SPDX-License-Identifier: BSD-3-Clause
#include "audit_machine.hpp"

#include <deque>

#include "admin/json_fields.hpp"
#include "audit_entry.hpp"
#include "bulwark/actors/core/wire.hpp"
#include "bulwark/consensus/core/state_machine_decorator.hpp"

namespace bulwark::node {

namespace {

constexpr std::string_view audit_mark =
    "\xff\xff\xff\xff"
    "bwau";
constexpr char saved_audit_mark = static_cast<char>(0xf7);
constexpr std::uint8_t saved_audit_version = 1;
constexpr std::size_t audit_bytes_max = 8u << 20, replaceable_entries = 2000, audit_page_entries = 200;
/// A wrong clock can thus erase only a few entries too early.
constexpr int expiries_per_entry = 8;

struct audit_log {
  struct line {
    std::uint64_t number = 0, time_ms = 0;
    std::string id{}, text{};
  };

  /// An entry that several requests share keeps the time of the first, and says if any of them had an effect.
  static void continue_entry(audit_entry& entry, const line& earlier) {
    const auto before = cluster::parse_object(earlier.text);
    entry.time_ms = before.value("time_ms", entry.time_ms);
    if (entry.outcome == "failed" && before.value("outcome", "").ends_with("done"))
      entry.outcome = "partly done";
  }

  void record(audit_entry entry) {
    const auto oldest =
        lines.rbegin() + static_cast<std::ptrdiff_t>(std::min(lines.size(), replaceable_entries));
    const auto earlier =
        std::find_if(lines.rbegin(), oldest, [&](const line& known) { return known.id == entry.id; });
    if (entry.outcome == "withdrawn") {
      // An entry that several requests share stays once one of them has had an effect.
      if (earlier == oldest || cluster::parse_object(earlier->text).value("outcome", "") != "unknown") return;
      total_bytes -= earlier->text.size();
      lines.erase(std::next(earlier).base());
      return;
    }
    if (earlier != oldest && entry.outcome == "unknown") return;
    if (earlier != oldest) continue_entry(entry, *earlier);
    const auto time_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(entry.time_ms, 0));
    auto& written = earlier != oldest ? *earlier : lines.emplace_back(line{++last_number, time_ms, entry.id});
    total_bytes -= written.text.size();
    written.text = cluster::compact(nlohmann::json(entry));
    total_bytes += written.text.size();
    for (int left = expiries_per_entry; left > 0 && lines.size() > 1 && has_expired(lines.front(), time_ms);
         --left)
      drop_oldest();
    for (; total_bytes > audit_bytes_max; ++dropped) drop_oldest();
  }

  [[nodiscard]] bool has_expired(const line& entry, std::uint64_t now_ms) const {
    return entry.time_ms + retention_s * 1000 < now_ms;
  }

  void drop_oldest() {
    total_bytes -= lines.front().text.size();
    lines.pop_front();
  }

  std::uint64_t retention_s = std::uint64_t{365} * 86'400;
  std::uint64_t last_number = 0;
  std::uint64_t dropped = 0;  ///< These entries had to go before their retention had ended.
  std::deque<line> lines;
  std::size_t total_bytes = 0;
};

class audit_machine final : public consensus::state_machine_decorator {
 public:
  explicit audit_machine(std::unique_ptr<state_machine> service)
      : state_machine_decorator{std::move(service), audit_mark, saved_audit_mark} {}

 private:
  consensus::bytes apply_own(std::string_view command) override try {
    const auto request = nlohmann::json::parse(command);
    is_used_ = true;
    log_.retention_s = request.value("retention_s", log_.retention_s);
    for (const auto& entry : request.value("record", std::vector<audit_entry>{})) log_.record(entry);
    return "{}";
  } catch (const nlohmann::json::exception&) {
    return {};
  }

  [[nodiscard]] consensus::bytes query_own(std::string_view question) const override {
    const auto request = cluster::parse_object(question);
    const auto argument = [&](const char* name) {
      return cluster::field<std::uint64_t>(request, name).value_or(0);
    };
    const auto since_ms = argument("since_ms"), now_ms = argument("now_ms");
    auto entries = nlohmann::json::array();
    for (auto line = std::ranges::upper_bound(log_.lines, argument("after"), {}, &audit_log::line::number);
         line != log_.lines.end() && entries.size() < audit_page_entries; ++line) {
      if (line->time_ms < since_ms || log_.has_expired(*line, now_ms)) continue;
      entries.push_back(cluster::parse_object(line->text));
      entries.back()["number"] = line->number;
    }
    return cluster::compact(
        nlohmann::json{{"entries", entries}, {"retention_s", log_.retention_s}, {"dropped", log_.dropped}});
  }

  [[nodiscard]] std::optional<consensus::bytes> save_own() const override {
    if (!is_used_) return std::nullopt;
    consensus::bytes saved;
    wire_writer out{saved};
    out.write(saved_audit_version, log_.retention_s, log_.last_number, log_.dropped);
    for (const auto& line : log_.lines) out.write(line.number, line.time_ms, line.id, line.text);
    return saved;
  }

  [[nodiscard]] std::function<void()> read_own(std::optional<std::string_view> saved) override {
    const auto restored = std::make_shared<audit_log>();
    wire_reader in{saved.value_or("")};
    if (saved && in.require(in.take<std::uint8_t>() == saved_audit_version))
      in.read(restored->retention_s, restored->last_number, restored->dropped);
    while (in.good() && in.left() > 0) {
      auto& line = restored->lines.emplace_back();
      in.read(line.number, line.time_ms, line.id, line.text);
      restored->total_bytes += line.text.size();
    }
    if (!in.good()) return nullptr;
    return [this, restored, is_used = saved.has_value()] {
      log_ = std::move(*restored);
      is_used_ = is_used;
    };
  }

  audit_log log_;
  bool is_used_ = false;
};

}  // namespace

std::unique_ptr<consensus::state_machine> with_audit_log(std::unique_ptr<consensus::state_machine> service) {
  return std::make_unique<audit_machine>(std::move(service));
}

std::string audit_request(const nlohmann::json& request) {
  return std::string{audit_mark} + cluster::compact(request);
}

}  // namespace bulwark::node
