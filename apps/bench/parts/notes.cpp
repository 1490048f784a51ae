// SPDX-License-Identifier: BSD-3-Clause
// This application has keys with large states that do not compress. Its line frontend accepts:
//
//     P KEY VERSION BYTES    writes a text of this size, which follows from the key and the version
//     O KEY VERSION BYTES    does the same with the version as an idempotency key
//     G KEY                  returns the version, 0 for a missing key, or -1 if the text is wrong
//     E KEY                  erases the key
//     S AFTER                returns the number of keys in a page, how many are wrong, and the next cursor
//
// If NOTES_CGROUPS names a control group, each node runs in the subgroup that has its number, and all other
// commands in the subgroup "commands".
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/consensus/ask_once.hpp"
#include "bulwark/consensus/key_scan.hpp"
#include "bulwark/parts.hpp"

namespace notes {
struct note {
  std::int64_t version = 0;
  std::string text{};
};
struct write_note {
  using answer = std::int64_t;
  std::int64_t version = 0;
  std::uint32_t bytes = 0;
};
struct check_note {
  using answer = std::int64_t;
};
struct erase_note {
  using answer = std::int64_t;
};
}  // namespace notes
BULWARK_MESSAGES(notes, 1000, note, write_note, check_note, erase_note)

using namespace bulwark;
using namespace notes;
using namespace std::chrono_literals;

namespace {

std::string text_of(const std::string& key, std::int64_t version, std::size_t bytes) {
  random_stream random{stable_hash_of(key) + static_cast<std::uint64_t>(version)};
  std::string text;
  while (text.size() < bytes) {
    const auto bits = random();
    text.append(reinterpret_cast<const char*>(&bits), std::min(sizeof bits, bytes - text.size()));
  }
  return text;
}

bool is_intact(const std::string& key, const note& stored) {
  return stored.text == text_of(key, stored.version, stored.text.size());
}

caf::behavior keep_note(keyed_actor<note>* self) {
  return handlers(
      self,
      [self](const write_note& request) {
        self->kept() = {request.version, text_of(self->key(), request.version, request.bytes)};
        return request.version;
      },
      [self](check_note) { return is_intact(self->key(), self->kept()) ? self->kept().version : -1; },
      [self](erase_note) {
        self->erase();
        return std::int64_t{0};
      });
}

std::string describe_page(const scan_page<note>& page) {
  const auto wrong = std::ranges::count_if(
      page.entries, [](const auto& entry) { return !is_intact(entry.key, entry.state); });
  return std::to_string(page.entries.size()) + ' ' + std::to_string(wrong) + ' ' + page.next;
}

later<std::string> handle_line(const services& names, const std::string& line) {
  std::string verb, key;
  write_note request;
  std::istringstream{line} >> verb >> key >> request.version >> request.bytes;
  const auto as_text = [](std::int64_t number) { return std::to_string(number); };
  const auto keys = names.keyed("note");
  if (verb == "P") return ask_key(keys, key, 10s, request).then(as_text);
  if (verb == "O") return ask_once(keys[key], 10s, std::to_string(request.version), request).then(as_text);
  if (verb == "G") return ask_key(keys, key, 10s, check_note{}).then(as_text);
  if (verb == "E") return ask_key(keys, key, 10s, erase_note{}).then(as_text);
  return scan_keys<note>(names, "note", {.after = key, .limit = 1000}).then(describe_page);
}

/// The launcher starts a node as `node --id NUMBER`, and cannot give it a control group of its own.
void enter_cgroup(const std::vector<std::string>& arguments) {
  const char* parent = std::getenv("NOTES_CGROUPS");
  if (!parent) return;
  const bool is_node = arguments.size() > 3 && arguments[1] == "node";
  std::ofstream{std::filesystem::path{parent} / (is_node ? arguments[3] : "commands") / "cgroup.procs"}
      << ::getpid();
}

}  // namespace

int main(int argc, char** argv) {
  enter_cgroup({argv, argv + argc});
  std::int64_t retention_s = keyed_options{}.request_retention / 1s;
  const auto kind = [&](const services&) {
    return keyed_kind_of("note", {.request_retention = retention_s * 1s}, keep_note);
  };
  return run_program(
      argc, argv,
      {.name = "bulwark-notes",
       .options = {bind_option("retention-s", retention_s, "time for which idempotency keys are remembered")},
       .parts = {consensus::keyed_part("note", kind), line_front(handle_line)}});
}
