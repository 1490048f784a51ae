// SPDX-License-Identifier: BSD-3-Clause
// A crashed process must stop at once, and cannot trust its memory. It therefore only writes a raw record,
// and starts its own executable as a reporter, which looks up the functions and prints the report.
#include "bulwark/supervision/crash_reports.hpp"

#include <fcntl.h>
#include <sched.h>
#include <sys/auxv.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <csignal>
#include <cstdio>

#include "bulwark/actors/unique_fd.hpp"
#include "bulwark/supervision/core/json_text.hpp"
#include "crash_handler.hpp"
#include "crash_record.hpp"

namespace bulwark {

namespace {

constexpr const char* reporter_flag = "--bulwark-crash-reporter";
constexpr unsigned reporter_seconds_max = 60;

constinit std::array<char, PATH_MAX> record_path{};
constinit const char* report_format = "text";

/// The reporter inherits the lock, and holds it until the report is complete.
int open_record() {
  ::unlink(record_path.data());  // The reporter of an earlier crash may still use that file.
  const int file = ::open(record_path.data(), O_RDWR | O_CREAT | O_EXCL | O_APPEND, 0600);
  if (file >= 0 && ::flock(file, LOCK_EX | LOCK_NB) == 0 && ::write(file, "\n", 1) == 1) return file;
  return ::memfd_create("crash", 0);  // There is no file, or its disk is full.
}

int execute_reporter(void* record) {
  ::setsid();
  ::dup2(*static_cast<int*>(record), STDIN_FILENO);
  ::dup2(STDERR_FILENO, STDOUT_FILENO);
  ::close_range(STDERR_FILENO + 1, ~0U, 0);
  ::execl("/proc/self/exe", program_invocation_short_name, reporter_flag, report_format, nullptr);
  return 1;
}

/// This does what vfork() does. AddressSanitizer's version of that function crashes on a signal stack.
void start_reporter(int record) {
  alignas(16) static constinit std::array<char, 65536> stack{};
  ::clone(execute_reporter, stack.data() + stack.size(), CLONE_VM | CLONE_VFORK | SIGCHLD, &record);
}

std::string report_of(const crashes::crash_record& record) {
  if (auto finished = record.value_of("report")) return *finished;
  const auto cause = record.cause();
  return "the process died of " + (cause.empty() ? "a fault that it could not record" : cause) +
         record.circumstances();
}

/// This runs before the constructors of the application, which may have side effects or be the cause.
[[gnu::constructor(101)]] void run_if_reporter(int argc, char** argv) {
  if (argc != 3 || std::string_view{argv[1]} != reporter_flag) return;
  if (::getauxval(AT_SECURE) != 0) ::_exit(1);  // A program with privileges must not act on anyone's input.
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::alarm(reporter_seconds_max);
  const auto report = report_of(crashes::crash_record{STDIN_FILENO});
  ::dprintf(STDIN_FILENO, "report %s\n", report.c_str());
  ::close(STDIN_FILENO);
  auto line = std::string{argv[0]} + ": " + report + '\n';
  if (std::string_view{argv[2]} == "json") {
    line = R"({"level":"critical","msg":)";
    append_json_string(line, report);
    line += "}\n";
  }
  std::fputs(line.c_str(), stderr);
  ::_exit(0);
}

}  // namespace

void report_crashes(const crash_report_options& options) {
  record_path = {};
  if (!options.file.empty())
    std::filesystem::absolute(options.file).string().copy(record_path.data(), record_path.size() - 1);
  report_format = options.prints_json ? "json" : "text";
  crashes::install_crash_handler({open_record, start_reporter});
}

std::optional<std::string> take_crash_report(const std::filesystem::path& file) {
  const unique_fd record{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!record || ::flock(record.get(), LOCK_EX | LOCK_NB) != 0) return std::nullopt;
  // The file goes first, so that a record which crashes its reader does so only once.
  ::unlink(file.c_str());
  return report_of(crashes::crash_record{record.get()});
}

}  // namespace bulwark
