// SPDX-License-Identifier: BSD-3-Clause
#include "data_verifier.hpp"

#include <algorithm>

#include "core/data/index_values.hpp"
#include "core/rows/reserved_rows.hpp"
#include "partitions/repetition.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr std::size_t verification_problems_max = 100;

later<verification> check_page(const caf::actor& table, const verification& before,
                               const verification_task& task) {
  const auto take = [before, task](const key_data::checked_rows& page) {
    using key_data::check_kind;
    auto progress = before;
    if (task.kind == check_kind::records) progress.keys += page.checked;
    if (task.kind == check_kind::entries) progress.index_entries += page.checked;
    if (task.kind == check_kind::elements) progress.items += page.checked;
    for (const auto& [key, text] : page.findings)
      progress.problems.push_back(std::string{"the key \""}.append(key).append("\": ").append(text));
    for (const auto& [shards, row] : page.ends) progress.tasks.push_back({task.kind, shards, row});
    return progress;
  };
  return read_table(table, key_data::check_rows{task.kind, task.after, task.shards}).then(take);
}

/// Partitions answer at different moments, so a value that has just moved may appear twice in one search.
later<std::string> confirm_duplicate(const caf::actor& table, const index_definition& index,
                                     const std::string& entry) {
  const auto describe = [fields = field_list(index)](key_data::found_entries found) -> std::string {
    std::erase_if(found.entries, [](const auto& other) { return other.state != entry_state::current; });
    if (found.entries.size() < 2) return {};
    return "the keys \"" + found.entries[0].key + "\" and \"" + found.entries[1].key + "\" have the same " +
           fields + ", which is declared unique";
  };
  auto [from, to] = rows::names_with(entry);
  return read_table(table, key_data::find_entries{key_data::search_kind::rows, index.id, std::move(from),
                                                  std::move(to)})
      .then(describe)
      .reads_only();
}

later<verification> check_duplicates(const caf::actor& table, const verification& before,
                                     const verification_task& task) {
  const auto take = [=](const key_data::found_entries& page) {
    auto progress = before;
    auto next = task;
    std::set<std::string> repeated;
    for (const auto& found : page.entries) {
      auto entry = found.row.substr(0, found.row.size() - found.key.size());
      if (found.state != entry_state::current || has_empty_value(task.unique.front(), entry)) continue;
      if (entry == next.last_entry && repeated.size() < verification_problems_max) repeated.insert(entry);
      next.last_entry = std::move(entry);
    }
    for (const auto& end : page.ends) progress.tasks.emplace_back(next).after = end.row;
    std::vector<later<std::string>> confirmations;
    confirmations.reserve(repeated.size());
    for (const auto& entry : repeated)
      confirmations.push_back(confirm_duplicate(table, task.unique.front(), entry));
    return when_all(std::move(confirmations)).then([progress](const std::vector<std::string>& texts) {
      auto result = progress;
      for (const auto& text : texts)
        if (!text.empty() && !std::ranges::contains(result.problems, text)) result.problems.push_back(text);
      return result;
    });
  };
  const auto id = task.unique.front().id;
  return read_table(table, key_data::find_entries{key_data::search_kind::rows, id, task.after + '\0',
                                                  rows::names_with(index_prefix(id)).to})
      .then(take);
}

}  // namespace

verification_task search_for_duplicates(const index_definition& unique) {
  return {.after = index_prefix(unique.id), .unique = {unique}};
}

later<verification> begin_verification(const caf::actor& table) {
  const auto plan = [](const key_data::index_report& report) {
    verification planned{{{key_data::check_kind::records}, {key_data::check_kind::entries}}};
    for (std::uint32_t shard = 0; shard < shard_count; ++shard)
      planned.tasks.push_back({key_data::check_kind::elements, migration::mask_of(shard)});
    for (const auto& index : report.indexes)
      if (index.definition.is_unique && !index.is_removed)
        planned.tasks.push_back(search_for_duplicates(index.definition));
    return planned;
  };
  return read_table(table, key_data::read_indexes{}).then(plan).reads_only();
}

later<verification> continue_verification(const caf::actor& table, verification progress) {
  if (progress.problems.size() >= verification_problems_max) progress.tasks.clear();
  if (progress.tasks.empty()) return progress;
  const auto task = progress.tasks.back();
  progress.tasks.pop_back();
  return (task.unique.empty() ? check_page(table, progress, task) : check_duplicates(table, progress, task))
      .reads_only();
}

later<verification> finish_verification(const caf::actor& table, verification progress) {
  const auto shared = std::make_shared<verification>(std::move(progress));
  const auto step = [table, shared] {
    return continue_verification(table, *shared).then([shared](verification next) {
      *shared = std::move(next);
      return shared->tasks.empty();
    });
  };
  return partitions::repeat_until_done(step).then([shared] { return *shared; }).reads_only();
}

}  // namespace bulwark::consensus::keys

bulwark::later<bulwark::verified_keys> bulwark::verify_keys(const services& names,
                                                            const std::string& service) {
  using namespace consensus::keys;
  const auto verify = [](const service_table& found) {
    return begin_verification(found.table)
        .then([table = found.table](verification planned) {
          return finish_verification(table, std::move(planned));
        })
        .then([](verification result) {
          return verified_keys{result.keys, result.index_entries, result.items, std::move(result.problems)};
        });
  };
  return with_service(names, service, "a verification", verify).reads_only();
}
