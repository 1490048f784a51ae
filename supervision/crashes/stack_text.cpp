// SPDX-License-Identifier: BSD-3-Clause
#include "stack_text.hpp"

#include <cxxabi.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <vector>

#include "bulwark_backtrace.h"

namespace bulwark::crashes {

namespace {

constexpr std::size_t shown_frames_max = 20;

struct source_frame {
  std::string function{};
  std::string file{};
  int line = 0;

  bool operator==(const source_frame&) const = default;
};

/// Returns one frame for each function that is inlined at the address, the innermost first.
std::vector<source_frame> look_up([[maybe_unused]] std::uintptr_t address) {
  std::vector<source_frame> frames;
#ifdef BULWARK_HAS_BACKTRACE
  const backtrace_error_callback ignore_error = [](void*, const char*, int) {};
  static auto& mutex = *new std::mutex;
  const std::lock_guard guard{mutex};
  static auto* const state = ::backtrace_create_state("/proc/self/exe", 0, ignore_error, nullptr);
  if (!state) return frames;
  const auto add_line = [](void* data, std::uintptr_t, const char* file, int line, const char* function) {
    static_cast<std::vector<source_frame>*>(data)->push_back(
        {function ? function : "", file ? file : "", line});
    return 0;
  };
  ::backtrace_pcinfo(state, address, add_line, ignore_error, &frames);
  if (frames.empty()) frames.emplace_back();
  // Unlike the debug information, the symbol table says to which function a lambda belongs.
  const auto set_name = [](void* data, std::uintptr_t, const char* symbol, std::uintptr_t, std::uintptr_t) {
    if (symbol) static_cast<source_frame*>(data)->function = symbol;
  };
  ::backtrace_syminfo(state, address, set_name, ignore_error, &frames.back());
#endif
  for (auto& frame : frames)
    if (frame.function.starts_with("_Z")) frame.function = short_function_name(demangled(frame.function));
  return frames;
}

std::string base_name(std::string_view path) { return std::string{path.substr(path.rfind('/') + 1)}; }

/// Most frames of a handler's stack only pass its call on.
bool is_dispatch(const source_frame& frame) {
  if (frame.file.empty()) return frame.function.starts_with("std::") || frame.function.starts_with("caf::");
  return frame.file.contains("/c++/") || frame.file.contains("/caf/");
}

std::vector<source_frame> relevant_frames(std::span<const code_address> addresses, bool may_look_up) {
  std::vector<source_frame> relevant;
  for (const auto& code : addresses) {
    const auto address = may_look_up ? local_address(code) : 0;
    auto frames = address != 0 ? look_up(address) : std::vector<source_frame>{};
    if (frames.empty()) frames.emplace_back();
    for (auto& frame : frames) {
      if (frame.function.empty()) frame.function = base_name(code.module) + '+' + hexadecimal(code.offset);
      if (!relevant.empty() && frame.function == "bulwark::service_actor::handle") return relevant;
      if (relevant.empty() || !is_dispatch(frame)) relevant.push_back(std::move(frame));
    }
  }
  return relevant;
}

}  // namespace

std::string hexadecimal(std::uint64_t number) {
  std::array<char, 16> digits{};
  return "0x" + std::string{digits.data(), std::to_chars(digits.begin(), digits.end(), number, 16).ptr};
}

std::string demangled(const std::string& name) {
  const std::unique_ptr<char, decltype(&std::free)> readable{
      abi::__cxa_demangle(name.c_str(), nullptr, nullptr, nullptr), &std::free};
  return readable ? readable.get() : name;
}

std::string short_function_name(std::string_view name) {
  constexpr std::string_view keyword = "operator";
  std::string result;
  for (int depth = 0; !name.empty();) {
    std::size_t length = 1;
    if (name.starts_with("(anonymous namespace)::")) {
      length = name.find(':') + 2;
    } else if (name.starts_with(keyword)) {
      // The brackets and the blank in the name of an operator are not those of arguments or a return type.
      length = std::min(name.find_first_not_of("<>=-[]", keyword.size()), name.size());
      if (name.starts_with("operator()")) length += 2;
      if (name.starts_with("operator ")) length += 1;
      if (depth == 0) result += name.substr(0, length);
    } else if (std::string_view{"<(["}.find(name[0]) != std::string_view::npos) {
      ++depth;
    } else if (std::string_view{">)]"}.find(name[0]) != std::string_view::npos) {
      depth = std::max(depth - 1, 0);
      if (name.starts_with(") const")) length = std::string_view{") const"}.size();
    } else if (depth == 0 && name[0] != ' ') {
      result += name[0];
    } else if (depth == 0 && name.find_first_of("[&<") != 1) {
      result.clear();
    }
    name.remove_prefix(length);
  }
  return result;
}

std::string stack_text(std::span<const code_address> frames, bool may_look_up) {
  const auto relevant = relevant_frames(frames, may_look_up);
  std::string text;
  auto frame = relevant.begin();
  for (std::size_t shown = 0; frame != relevant.end() && shown < shown_frames_max; ++shown) {
    text.append(shown == 0 ? "" : " <- ").append(frame->function);
    if (frame->line != 0) text += " (" + base_name(frame->file) + ':' + std::to_string(frame->line) + ')';
    const auto next =
        std::find_if(frame, relevant.end(), [&](const source_frame& other) { return other != *frame; });
    if (next - frame > 1) text += " repeatedly";
    frame = next;
  }
  return frame == relevant.end() ? text : text + " <- ...";
}

}  // namespace bulwark::crashes
