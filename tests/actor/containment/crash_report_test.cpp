// SPDX-License-Identifier: BSD-3-Clause
// Goal: a process that crashes leaves a report, and still dies as it would have. Method: death tests.
#include <unistd.h>

#include <thread>

#include "bulwark/supervision/crash_reports.hpp"
#include "crashes/stack_text.hpp"
#include "native_faults.hpp"

namespace bulwark::crashes {
namespace {

TEST(crash_reports, survive_their_process_which_dies_of_its_own_signal) {
  const auto file = std::filesystem::temp_directory_path() / ("bulwark-crash-" + std::to_string(::getpid()));
  const auto crash = [&] {
    report_crashes({file});
    native_faults::commit("abort");
  };
  EXPECT_EXIT(crash(), testing::KilledBySignal(SIGABRT), "");
  ASSERT_TRUE(std::filesystem::exists(file));
  std::optional<std::string> report;
  while (!(report = take_crash_report(file))) std::this_thread::sleep_for(std::chrono::milliseconds{10});
  EXPECT_THAT(*report, testing::ContainsRegex("SIGABRT.*native_faults::commit"));
  EXPECT_FALSE(take_crash_report(file));
}

TEST(crash_reports, leave_an_earlier_handler_working) {
  const auto crash = [] {
    std::signal(SIGSEGV, [](int) { ::_exit(42); });
    report_crashes();
    native_faults::commit("null");
  };
  EXPECT_EXIT(crash(), testing::ExitedWithCode(42), "");
}

[[gnu::noinline, gnu::no_sanitize_address]] void abort_without_return_address() {
  static_cast<volatile std::uintptr_t*>(__builtin_frame_address(0))[1] = 0x41414141;
  native_faults::commit("abort");
}

TEST(crash_reports, do_not_fault_on_a_corrupt_stack) {
  const auto crash = [] {
    report_crashes();
    abort_without_return_address();
  };
  EXPECT_EXIT(crash(), testing::KilledBySignal(SIGABRT), "");
}

TEST(crash_reports, shorten_the_names_of_functions) {
  const std::map<std::string, std::string> names{
      {"std::vector<int> a::b<std::pair<int, int> >(int const&) const", "a::b"},
      {"(anonymous namespace)::f(int)::{lambda(int)#1}::operator()(int) const", "f::{lambda#1}::operator()"},
      {"bool a::operator< <int>(a, a)", "a::operator<"},
      {"a::operator->() const", "a::operator->"},
      {"operator new(unsigned long)", "operator new"},
      {"f[abi:cxx11](int) [clone .cold]", "f"}};
  for (const auto& [name, expected] : names) EXPECT_EQ(short_function_name(name), expected);
}

}  // namespace
}  // namespace bulwark::crashes
