// SPDX-License-Identifier: BSD-3-Clause
#include "placement/control_machine.hpp"

#include "bulwark/consensus/core/saved_header.hpp"
#include "placement/placement_codec.hpp"

namespace bulwark::consensus::placement {

namespace {

constexpr std::string_view control_mark =
    "\xff\xff\xff\xff"
    "bwpt";
constexpr char saved_control_mark = static_cast<char>(0xfb);
constexpr std::uint8_t control_version = 1, layout_version_with_splits = 2;

enum class control_kind : std::uint8_t { change_map = 1, set_migrated, begin_cut, end_cut };

template <class... Fields>
bytes control_command(control_kind kind, const Fields&... fields) {
  bytes command{control_mark};
  wire_writer{command}.write(kind, fields...);
  return command;
}

bytes control_reply(bool is_applied) { return is_applied ? bytes{control_applied} : bytes{}; }

bytes encode_layout(const cluster_layout& layout) {
  const bool has_splits = layout.map.splits.first_count > 0;
  bytes saved;
  wire_writer out{saved};
  out.put(has_splits ? layout_version_with_splits : control_version);
  write(out, layout.map);
  if (has_splits) write(out, layout.map.splits);
  for (const auto& table : layout.migrated_tables) out.put_bytes(table);
  return saved;
}

class layout_machine final : public state_machine_decorator {
 public:
  layout_machine(std::unique_ptr<state_machine> service, root_observer observer)
      : state_machine_decorator{std::move(service), control_mark, saved_control_mark},
        observer_{std::move(observer)} {
    observer_.on_cut(0);
  }

 private:
  bytes apply_own(std::string_view command) override {
    wire_reader in{command};
    const auto kind = in.take<control_kind>();
    if (kind == control_kind::begin_cut) {
      observer_.on_cut(in.take<std::uint64_t>());
      return control_reply(true);
    }
    const bool is_applied = (kind == control_kind::change_map && change_map(in)) ||
                            (kind == control_kind::set_migrated && set_migrated(in));
    if (is_applied) observer_.on_layout(layout_);
    return control_reply(is_applied);
  }

  bool change_map(wire_reader& in) {
    map_command command;
    read(in, command);
    return in.complete() && layout_.map.apply(command);
  }

  bool set_migrated(wire_reader& in) {
    const auto table = in.take<std::string>();
    const bool is_migrated = in.take_flag();
    if (!in.complete() || layout_.map.partitions.empty()) return false;
    if (!is_migrated)
      layout_.migrated_tables.erase(table);
    else if (layout_.migrated_tables.insert(table).second)
      observer_.on_table_migrated(layout_);
    return true;
  }

  bytes query_own(std::string_view /*question*/) const override { return {}; }

  std::optional<bytes> save_own() const override {
    if (layout_.map.partitions.empty()) return std::nullopt;
    return encode_layout(layout_);
  }

  std::function<void()> read_own(std::optional<std::string_view> saved) override {
    cluster_layout restored;
    if (saved) {
      wire_reader in{*saved};
      const auto version = in.take<std::uint8_t>();
      in.require(version == control_version || version == layout_version_with_splits);
      read(in, restored.map);
      if (version == layout_version_with_splits) read(in, restored.map.splits);
      while (in.good() && in.left() > 0) restored.migrated_tables.insert(in.take<std::string>());
      if (!in.good()) return nullptr;
    }
    return [this, restored] {
      layout_ = restored;
      observer_.on_layout(layout_);
    };
  }

  const root_observer observer_;
  cluster_layout layout_;
};

class pausing_machine final : public state_machine_decorator {
 public:
  pausing_machine(std::unique_ptr<state_machine> tables, bytes paused_reply, cut_observer on_cut)
      : state_machine_decorator{std::move(tables), control_mark, saved_control_mark},
        paused_reply_{std::move(paused_reply)},
        on_cut_{std::move(on_cut)} {
    set_cut(0);
  }

 private:
  void set_cut(std::uint64_t cut) {
    cut_ = cut;
    on_cut_(cut);
  }

  bytes apply_own(std::string_view command) override {
    wire_reader in{command};
    const auto kind = in.take<control_kind>();
    const auto cut = in.take<std::uint64_t>();
    const bool begins = kind == control_kind::begin_cut && cut_ == 0;
    const bool ends = kind == control_kind::end_cut && cut_ == cut;
    if (begins) set_cut(cut);
    if (ends) set_cut(0);
    return control_reply(begins || ends);
  }

  std::optional<bytes> rejection() const override {
    if (cut_ == 0) return std::nullopt;
    return paused_reply_;
  }

  bytes query_own(std::string_view /*question*/) const override { return {}; }

  std::optional<bytes> save_own() const override {
    bytes saved;
    wire_writer{saved}.write(control_version, cut_);
    return saved;
  }

  std::function<void()> read_own(std::optional<std::string_view> saved) override {
    wire_reader in{saved.value_or("")};
    in.require(in.take<std::uint8_t>() == control_version);
    const auto cut = in.take<std::uint64_t>();
    if (!in.complete()) return nullptr;
    return [this, cut] { set_cut(cut); };
  }

  const bytes paused_reply_;
  const cut_observer on_cut_;
  std::uint64_t cut_ = 0;
};

}  // namespace

std::unique_ptr<state_machine> with_layout(std::unique_ptr<state_machine> service, root_observer observer) {
  return std::make_unique<layout_machine>(std::move(service), std::move(observer));
}

std::unique_ptr<state_machine> with_pauses(std::unique_ptr<state_machine> tables, bytes paused_reply,
                                           cut_observer on_cut) {
  return std::make_unique<pausing_machine>(std::move(tables), std::move(paused_reply), std::move(on_cut));
}

bytes layout_header(const cluster_layout& layout) {
  return saved_header(saved_control_mark, encode_layout(layout));
}

bytes change_map_command(const map_command& command) {
  auto encoded = control_command(control_kind::change_map);
  wire_writer out{encoded};
  write(out, command);
  return encoded;
}

bytes set_migrated_command(const std::string& table, bool is_migrated) {
  return control_command(control_kind::set_migrated, table, std::uint8_t{is_migrated});
}

bytes begin_cut_command(std::uint64_t cut) { return control_command(control_kind::begin_cut, cut); }

bytes end_cut_command(std::uint64_t cut) { return control_command(control_kind::end_cut, cut); }

}  // namespace bulwark::consensus::placement
