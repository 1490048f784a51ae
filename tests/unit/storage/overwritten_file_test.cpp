// SPDX-License-Identifier: BSD-3-Clause
// Goal: a file that is written with direct I/O holds what was written, whichever blocks the writes touch.
// Method: seeded writes to real files, with aligned and unaligned sizes, are compared with a string.
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <memory>
#include <random>

#include "bulwark/consensus/file_layer.hpp"

namespace bulwark::consensus {
namespace {

class overwritten_file : public testing::Test {
 protected:
  void SetUp() override { std::filesystem::create_directories(folder); }
  void TearDown() override { std::filesystem::remove_all(folder); }

  void put_old(std::size_t bytes) {
    write_all_at(*system_files().open(path, open_mode::create), std::string(bytes, 'o'), 0);
  }

  static std::string contents_of(const std::filesystem::path& file_path) {
    return read_all(*system_files().open(file_path, open_mode::read));
  }

  const std::filesystem::path folder =
      std::filesystem::path{testing::TempDir()} / ("bulwark_overwritten_" + std::to_string(::getpid()));
  const std::filesystem::path path = folder / "file";
};

TEST_F(overwritten_file, holds_what_was_written_wherever_that_begins_and_ends) {
  for (const std::size_t bytes : {4096u, 20'000u, 40'960u, 3u << 20}) {
    for (const std::size_t old_bytes : {std::size_t{0}, bytes / 2, bytes, bytes + 1}) {
      std::mt19937_64 random{bytes + old_bytes};
      put_old(old_bytes);
      const auto file = system_files().overwrite(path, bytes);
      std::string model(bytes, '\0');
      model.replace(0, 100, 100, 'f');
      write_all_at(*file, std::string_view{model}.substr(0, 100), 0);
      write_all_at(*file, std::string_view{model}.substr(100), 100);
      for (std::size_t step = 0, end = 0; step < 40; ++step) {
        const auto offset = (random() % 3 == 0 ? random() : end) % bytes;
        const auto size_max = std::min(bytes - offset, random() % 8 == 0 ? bytes : std::size_t{6000});
        const std::string data(1 + random() % size_max, static_cast<char>(random() % 4));
        write_all_at(*file, data, offset);
        model.replace(offset, data.size(), data);
        end = offset + data.size();
        ASSERT_TRUE(contents_of(path) == model) << bytes << " over " << old_bytes << ", step " << step;
      }
      file->sync();
      EXPECT_TRUE(read_all(*file) == model);
    }
  }
}

TEST_F(overwritten_file, takes_bytes_that_are_aligned_in_memory_whether_or_not_they_fill_their_blocks) {
  struct alignas(4096) blocks : std::array<char, 8192> {};
  const auto source = std::make_unique<blocks>();
  std::string model(16'384, '\0');
  const auto file = system_files().overwrite(path, model.size());
  write_all_at(*file, model, 0);
  char next = 'a';
  for (const std::size_t offset : {0u, 4096u, 100u, 8092u}) {
    for (const std::size_t size : {8192u, 100u, 4096u, 3996u}) {
      std::fill_n(source->begin(), size, next++);
      write_all_at(*file, {source->data(), size}, offset);
      model.replace(offset, size, source->data(), size);
      ASSERT_TRUE(contents_of(path) == model) << size << " at " << offset;
    }
  }
}

TEST_F(overwritten_file, leaves_a_copy_by_a_hard_link_alone) {
  put_old(8192);
  std::filesystem::create_hard_link(path, folder / "copy");
  write_all_at(*system_files().overwrite(path, 8192), std::string(8192, 'n'), 0);
  EXPECT_EQ(contents_of(folder / "copy"), std::string(8192, 'o'));
  EXPECT_EQ(contents_of(path), std::string(8192, 'n'));
}

}  // namespace
}  // namespace bulwark::consensus
