// SPDX-License-Identifier: BSD-3-Clause
// Goal: the commands that messages suggest work when they are pasted into a shell.
// Method: the program is placed on the search path, or below or beside the working directory.
#include "bulwark/cluster/own_command.hpp"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>

namespace bulwark::cluster {
namespace {

namespace fs = std::filesystem;

class own_command_test : public testing::Test {
 protected:
  own_command_test() {
    auto name = (fs::temp_directory_path() / "own command-XXXXXX").string();
    root = ::mkdtemp(name.data());
    for (const auto* folder : {"bin", "other"}) {
      fs::create_directories(root / folder);
      std::ofstream{root / folder / "bulwark"} << "#!/bin/sh\n";
      fs::permissions(root / folder / "bulwark", fs::perms::owner_all);
    }
  }
  ~own_command_test() override { fs::remove_all(root); }

  program_call call(const std::string& search_path, const fs::path& working_directory) const {
    return call_of(root / "bin" / "bulwark", search_path, working_directory);
  }

  fs::path root;
};

TEST_F(own_command_test, a_program_that_the_shell_finds_is_called_by_its_name) {
  const auto found = call("/usr/bin:" + (root / "bin").string(), "/");
  EXPECT_EQ(found.path, "bulwark");
  EXPECT_EQ(found.folder, "");
}

TEST_F(own_command_test, any_other_is_called_by_a_path_that_works_here) {
  EXPECT_EQ(call("/usr/bin", root).path, "bin/bulwark");
  EXPECT_EQ(call("/usr/bin", root / "bin").path, "./bulwark");
  EXPECT_EQ(call("/usr/bin", root / "other").path, "'" + (root / "bin" / "bulwark").string() + "'");
  EXPECT_EQ(call("/usr/bin", root).folder, (root / "bin").string());
  EXPECT_EQ(call((root / "other").string() + ":" + (root / "bin").string(), root).path, "bin/bulwark")
      << "the shell would find another one";
}

TEST_F(own_command_test, commands_in_an_advice_name_the_cluster) {
  const auto program = own_command().path;
  const struct {
    const char* advice;
    std::string expected;
  } rows[] = {
      {"see `bulwark ps`", "see `" + program + " ps --dir '/my cluster'`"},
      {"`bulwark up` starts it; see `bulwark status`.", "`" + program +
                                                            " up --dir '/my cluster'` starts it; see `" +
                                                            program + " status --dir '/my cluster'`."},
      {"see `bulwark --help`, or `bulwark COMMAND --help`",
       "see `" + program + " --help`, or `" + program + " COMMAND --help`"},
      {"`bulwark up --dir X`", "`" + program + " up --dir X`"},
      {"`bulwark node --voters 1`", "`" + program + " node --voters 1`"},
      {"stop `bulwark", "stop `bulwark"},
      {"nothing", "nothing"},
  };
  for (const auto& row : rows) EXPECT_EQ(with_commands(row.advice, "/my cluster"), row.expected);
  EXPECT_EQ(with_commands("see `bulwark ps`", ""), "see `" + program + " ps`");
}

}  // namespace
}  // namespace bulwark::cluster
