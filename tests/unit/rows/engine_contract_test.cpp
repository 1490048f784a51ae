// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>
#include <fstream>
#include <thread>

#include "core/rows/row_pages.hpp"
#include "row_workload.hpp"
#include "storage/rocks_engine.hpp"
#include "storage/row_clone.hpp"
#include "storage/simulated_engine.hpp"
#include "storage/stored_rows.hpp"
#include "tier.hpp"

namespace bulwark::consensus::rows::workload {

// Goal: RocksDB and the simulated engine keep the same contract, so that simulations tell the truth.
// Method: each test runs on both, with real files.
namespace {

namespace fs = std::filesystem;

struct engine_contract : testing::TestWithParam<std::string> {
  std::shared_ptr<row_engine> make_engine() const {
    if (GetParam() == "simulated") return make_simulated_engine(system_files());
    return make_rocks_engine({.cache_bytes = cache_bytes, .file_bytes = 64u << 10, .compresses = false});
  }
  void reopen() {
    database.reset();
    engine = make_engine();
    database = engine->open(path);
  }
  void put(const map_view::row_map& rows) const {
    database->commit([&](row_batch& batch) {
      for (const auto& [name, value] : rows) batch.put(name, value);
    });
  }
  void compact() const {
    std::atomic<bool> is_cancelled = false;
    database->compact(is_cancelled);
  }
  /// Returns the rows, which take several files in RocksDB.
  map_view::row_map fill() const {
    map_view::row_map rows;
    for (std::uint64_t row = 0; row < 1000; ++row) rows[std::to_string(row)] = noise(row, 300);
    for (int round = 0; round < 2; ++round) put(rows);
    compact();
    return rows;
  }
  /// A file that is removed meanwhile counts as empty.
  std::map<fs::path, std::string> read_files() const {
    std::map<fs::path, std::string> files;
    for (const auto& entry : fs::recursive_directory_iterator{home.path}) {
      std::ostringstream content;
      if (entry.is_regular_file() && content << std::ifstream{entry.path()}.rdbuf())
        files[entry.path()] = content.str();
    }
    return files;
  }
  std::string all_bytes() const {
    std::string all;
    for (const auto& [name, content] : read_files()) all += content;
    return all;
  }
  void replace_files(const std::map<fs::path, std::string>& files) {
    database.reset();
    fs::remove_all(path);
    for (const auto& [name, content] : files) {
      fs::create_directories(name.parent_path());
      std::ofstream{name} << content;
    }
  }

  std::size_t cache_bytes = 1u << 20;
  scratch_folder home;
  const fs::path path = home.path / "rows";
  std::shared_ptr<row_engine> engine = make_engine();
  std::shared_ptr<row_database> database = engine->create(path);
};

INSTANTIATE_TEST_SUITE_P(, engine_contract, testing::Values("rocksdb", "simulated"),
                         [](const auto& test) { return test.param; });

TEST_P(engine_contract, a_clone_shows_only_its_prefixes_and_is_independent_of_its_source) {
  auto kept = fill();
  std::erase_if(kept,
                [](const auto& row) { return !row.first.starts_with('2') && !row.first.starts_with('7'); });
  const row_location target{engine, &system_files(), home.path / "clone", "child"};
  for (int repetition = 0; repetition < 2; ++repetition) {
    clone_rows(*database, {"2", "7"}, target);
    put({{"2", "later"}});
  }
  database->commit([](row_batch& batch) { drop_range(batch, names_with("7")); });
  EXPECT_THROW(clone_rows(*database, {"2", "7"}, {engine, &system_files(), home.path / "late", "child"}),
               log_failure);
  database.reset();
  engine->remove(path);

  static_cast<void>(engine->create(target.path / "a.tmp"));
  const auto pending = std::make_shared<pending_rows>(std::make_shared<change_budget>(1u << 20));
  stored_rows clone{target, pending};
  EXPECT_FALSE(fs::exists(target.path / "a.tmp"))
      << "an interrupted clone would keep the files of its source";
  EXPECT_EQ(pending->stored().at, first_rows_slot);
  map_view shown;
  write_page(read_page(*pending->stored().rows, {"", std::string{ordinary_names_end}}, 1u << 30).data, shown);
  EXPECT_TRUE(shown.rows == kept);
  while (clone.write_next()) continue;
  EXPECT_FALSE(pending->stored().rows->get("31"));
  for (const auto& range : dropped_ranges(*pending->stored().rows))
    EXPECT_FALSE(range.from <= "a" && "a" < range.to) << "a later table may get such a name";
}

TEST_P(engine_contract, a_read_that_must_not_wait_never_takes_a_cold_row_for_a_missing_one) {
  const auto rows = fill();
  reopen();
  const auto view = database->pin();
  std::size_t cold = 0;
  for (const auto& [name, value] : rows) {
    try {
      EXPECT_EQ(view->get_cached(name), value);
    } catch (const not_cached&) {
      ++cold;
      EXPECT_EQ(view->get(name), value);
    }
  }
  EXPECT_GT(cold, 10u);
  EXPECT_EQ(view->get_cached("z"), std::nullopt);
  EXPECT_GT(database->usage().file_bytes, 300'000u);
}

TEST_P(engine_contract, every_view_equals_a_map_through_commits_compactions_and_restarts) {
  random_stream random{1};
  const auto draw_name = [&] {
    std::string name(random.below(4), '\0');
    for (auto& byte : name) byte = std::array{'\0', 'a', '\x7f', '\x80', '\xfe'}.at(random.below(5));
    return name;
  };
  map_view model;
  std::vector<std::pair<map_view, std::shared_ptr<const row_view>>> views;
  for (int round = 1; round <= test::sized(60, 600); ++round) {
    database->commit([&](row_batch& batch) {
      for (auto count = random.below(30); count > 0; --count) {
        const auto name = draw_name(), value = noise(random(), random.below(3) * random.below(3000));
        const bool erases = random.below(3) == 0;
        for (auto* target : {&batch, static_cast<row_batch*>(&model)}) {
          target->put(name, value);
          if (erases) target->erase(name);
        }
      }
    });
    if (round % 7 == 0) compact();
    if (round % 10 == 0) {
      views.clear();
      reopen();
    }
    views.emplace_back(model, database->pin());
    for (const auto& [expected, view] : views) {
      const row_range range{draw_name(), draw_name()};
      ASSERT_TRUE(scan_all(*view) == expected.rows);
      ASSERT_TRUE(scan_all(*view, range) == scan_all(expected, range));
      ASSERT_EQ(view->get(range.from), expected.get(range.from));
    }
  }
}

TEST_P(engine_contract, a_commit_that_fails_while_it_is_filled_changes_nothing) {
  const auto fill_half = [](row_batch& batch) {
    batch.put("a", "1");
    throw damaged_row{"test"};
  };
  EXPECT_THROW(database->commit(fill_half), damaged_row);
  put({{"b", "2"}});
  reopen();
  EXPECT_THAT(scan_all(*database->pin()), testing::ElementsAre(testing::Pair("b", "2")));
}

TEST_P(engine_contract, a_view_keeps_its_database_open_and_a_temporary_one_then_disappears) {
  put({{"a", "1"}});
  auto view = database->pin();
  database->set_temporary(true);
  database.reset();
  EXPECT_EQ(failure_of([&] { return engine->open(path); }), log_error::locked);
  EXPECT_EQ(failure_of([&] { return engine->create(path); }), log_error::locked);
  EXPECT_EQ(failure_of([&] { engine->remove(path); }), log_error::locked);
  EXPECT_EQ(view->get("a"), "1");
  view.reset();
  EXPECT_EQ(failure_of([&] { return engine->open(path); }), log_error::damaged);
  EXPECT_TRUE(fs::is_empty(home.path));
}

TEST(rocks_engine, an_almost_full_disk_refuses_commits_and_keeps_serving_reads) {
  const scratch_folder home;
  make_rocks_engine({})->create(home.path / "a")->commit([](row_batch& batch) { batch.put("a", "1"); });
  const auto database =
      make_rocks_engine({.free_bytes_min = fs::space(home.path).capacity})->open(home.path / "a");
  EXPECT_EQ(failure_of([&] { database->commit([](row_batch& batch) { batch.put("a", "2"); }); }),
            log_error::no_space);
  EXPECT_EQ(database->pin()->get("a"), "1");
}

TEST_P(engine_contract, a_new_database_has_nothing_of_the_one_before) {
  put({{"a", "1"}});
  database.reset();
  EXPECT_THAT(scan_all(*engine->create(path)->pin()), testing::IsEmpty());
  engine->remove(path);
  engine->remove(path);
  EXPECT_TRUE(fs::is_empty(home.path));
}

TEST_P(engine_contract, compaction_removes_erased_and_replaced_values_from_all_files) {
  put({{"10a", "secret one"}, {"70a", "secret two"}});
  fill();
  ASSERT_NE(all_bytes().find("secret"), std::string::npos);
  database->commit([](row_batch& batch) { batch.erase("10a"); });
  put({{"70a", "public"}});
  compact();
  EXPECT_EQ(all_bytes().find("secret"), std::string::npos);
  EXPECT_EQ(database->pin()->get("70a"), "public");
}

TEST_P(engine_contract, compaction_removes_the_names_of_erased_rows_and_leaves_nothing_of_its_own) {
  for (const bool was_stored : {false, true}) {
    if (was_stored) put({{"a secret name", "1"}, {"public", "2"}});
    database->commit([](row_batch& batch) { batch.erase("a secret name"); });
    const auto view = database->pin();  // A replica always holds one.
    compact();
    EXPECT_EQ(all_bytes().find("secret"), std::string::npos);
    EXPECT_LT(all_bytes().size(), 100'000U);
  }
}

TEST_P(engine_contract, the_space_of_erased_rows_comes_back_without_further_writes) {
  const auto rows = fill();
  const auto full_size = all_bytes().size();
  auto view = database->pin();  // A replica always holds a view, and replaces it after each commit.
  database->commit([&](row_batch& batch) {
    for (const auto& [name, value] : rows) batch.erase(name);
  });
  std::this_thread::sleep_for(std::chrono::milliseconds{200});
  view = database->pin();
  for (int waits = 0;
       waits < 1000 && (database->usage().file_bytes > 10'000 || all_bytes().size() > full_size / 5); ++waits)
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  EXPECT_LE(database->usage().file_bytes, 10'000U) << "the file with the last erasure must shrink, too";
  EXPECT_LE(all_bytes().size(), full_size / 5);
}

TEST_P(engine_contract, a_damaged_byte_never_changes_or_hides_a_row) {
  const auto rows = fill();
  database.reset();
  const auto intact = read_files();
  const std::array<std::function<void()>, 3> uses{[&] { EXPECT_TRUE(scan_all(*database->pin()) == rows); },
                                                  [&] {
                                                    for (const auto view = database->pin();
                                                         const auto& [name, value] : rows)
                                                      ASSERT_TRUE(view->get(name) == value);
                                                  },
                                                  [&] {
                                                    put({*rows.begin(), *rows.rbegin()});
                                                    compact();
                                                    EXPECT_TRUE(scan_all(*database->pin()) == rows);
                                                  }};
  random_stream random{2};
  int detected = 0;
  for (const auto& [name, content] : intact) {
    if (content.size() < 20'000) continue;
    for (int round = 0; round < test::sized(3, 30); ++round) {
      // The indexes and filters are at the end of a file.
      const auto offset =
          round == 0 ? 10 : content.size() - 1 - random.below(round % 2 == 0 ? content.size() : 2000);
      SCOPED_TRACE(name.string() + " at " + std::to_string(offset));
      auto damaged = intact;
      damaged[name][offset] ^= 4;
      for (const auto& use : uses) {
        replace_files(damaged);
        auto failure = failure_of([&] { reopen(); });
        if (!failure) failure = failure_of(use);
        EXPECT_EQ(failure.value_or(log_error::damaged), log_error::damaged);
        detected += failure.has_value();
      }
    }
  }
  EXPECT_GE(detected, 6);
}

TEST_P(engine_contract, verifying_the_files_finds_damage_that_the_cache_hides) {
  cache_bytes = 32u << 20;
  reopen();
  const auto rows = fill();
  const auto verify_all = [&] {
    for (const auto& name : database->list_files()) database->verify_file(name);
  };
  ASSERT_TRUE(scan_all(*database->pin()) == rows);
  const auto replaced = database->list_files();
  fill();
  for (const auto& name : replaced) database->verify_file(name);
  ASSERT_TRUE(scan_all(*database->pin()) == rows);
  EXPECT_EQ(failure_of(verify_all), std::nullopt);
  for (const auto& [name, content] : read_files())
    if (content.size() > 20'000) std::fstream{name}.seekp(10'000) << "damage";
  EXPECT_TRUE(scan_all(*database->pin()) == rows);
  EXPECT_EQ(failure_of(verify_all), log_error::damaged);
}

TEST_P(engine_contract, a_missing_or_truncated_file_counts_as_damage) {
  fill();
  database.reset();
  auto files = read_files();
  const auto largest =
      std::ranges::max_element(files, {}, [](const auto& entry) { return entry.second.size(); });
  const auto read_everything = [&] {
    replace_files(files);
    reopen();
    return scan_all(*database->pin());
  };
  largest->second.resize(10'000);
  EXPECT_EQ(failure_of(read_everything), log_error::damaged);
  files.erase(largest);
  EXPECT_EQ(failure_of(read_everything), log_error::damaged);
}

}  // namespace

}  // namespace bulwark::consensus::rows::workload
