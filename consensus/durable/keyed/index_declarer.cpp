// SPDX-License-Identifier: BSD-3-Clause
#include "index_declarer.hpp"

#include <bit>

#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/consensus/status_notes.hpp"
#include "core/data/catalog_rules.hpp"
#include "core/data/index_values.hpp"
#include "data_verifier.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration declaration_period = std::chrono::milliseconds{declaration_period_ms};
constexpr int pause_per_work = 20;
constexpr duration progress_period = std::chrono::seconds{2};
constexpr duration duplicate_search_pause_min = std::chrono::seconds{10};

class index_declarer final : public system_actor {
 public:
  index_declarer(caf::actor_config& config, keyed_kind kind) : system_actor{config}, kind_{std::move(kind)} {}

  const char* name() const override { return "bulwark.index_declarer"; }

  caf::behavior make_behavior() override {
    // The hosts declare the indexes of a new cluster, which then are complete by the first look.
    bulwark::detail::wait_then(this, progress_period, [this] { declare(); });
    return {[](const caf::unit_t&) {}};
  }

  void on_exit() override {
    set_status(status_key(), {});
    set_status(duplicates_key(), {});
    system_actor::on_exit();
  }

 private:
  [[nodiscard]] std::string status_key() const { return "indexes/" + kind_.name; }
  [[nodiscard]] std::string duplicates_key() const { return "duplicates/" + kind_.name; }
  [[nodiscard]] std::string subject(const index_definition& index) const {
    return describe_index(index) + " of the keyed service " + kind_.name;
  }

  void declare() {
    if (!is_upgrade_finalized())
      return show(unfinalized_text(subject(kind_.indexes.front())), progress_period);
    ask(kind_.all_tables, declaration_period,
        key_data::declare_indexes{kind_.indexes, std::exchange(checked_, {})})
        .start(this, [this](const caf::expected<key_data::index_report>& report) {
          if (report) return follow(*report);
          bulwark::detail::wait_then(this, progress_period, [this] { declare(); });
        });
  }

  void follow(const key_data::index_report& report) {
    std::string text;
    const index_definition* unchecked = nullptr;
    for (const auto& index : report.indexes) {
      if (index.built != migration::all_shards && text.empty())
        text = subject(index.definition) + (index.is_removed ? " is being removed" : " is being built") +
               "; see `keys indexes`";
      if (!index.problem.empty() && index.built != migration::all_shards)
        text = one_line(subject(index.definition) + " cannot be finished: " + index.problem);
      if (index.built == migration::all_shards && index.definition.is_unique && !index.is_removed &&
          !index.has_no_duplicates)
        unchecked = &index.definition;
    }
    if (!unchecked) set_status(duplicates_key(), {});
    if (unchecked && clock().now() >= next_search_) search_duplicates(*unchecked);
    show(text, text.empty() ? declaration_period : progress_period);
  }

  void show(const std::string& text, duration until_next) {
    set_status(status_key(), text);
    bulwark::detail::wait_then(this, until_next, [this] { declare(); });
  }

  void search_duplicates(const index_definition& index) {
    next_search_ = instant::max();
    finish_verification(kind_.all_tables, {{search_for_duplicates(index)}})
        .start(this, [this, id = index.id, began = clock().now()](const caf::expected<verification>& result) {
          const auto now = clock().now();
          next_search_ = now + duplicate_search_pause_min + pause_per_work * (now - began);
          if (!result) return;
          if (result->problems.empty()) {
            checked_.push_back(id);
            next_search_ = now;
          }
          set_status(duplicates_key(),
                     result->problems.empty()
                         ? ""
                         : one_line("in the keyed service " + kind_.name + ", " + result->problems.front() +
                                    "; change one of them, and see `keys verify` for more"));
        });
  }

  const keyed_kind kind_;
  std::vector<std::uint32_t> checked_;
  instant next_search_{};
};

}  // namespace

child index_declarer_child(const keyed_kind& kind) {
  child declarer;
  declarer.spec.id = "indexes";
  declarer.start = [kind](caf::actor_system& system, const caf::actor&) -> caf::actor {
    return system.spawn<index_declarer>(kind);
  };
  return declarer;
}

std::string describe_index(const index_definition& index) {
  if (index.is_feed()) return "the change feed";
  return (index.is_unique ? "the unique index on " : "the index on ") + field_list(index);
}

}  // namespace bulwark::consensus::keys
