// SPDX-License-Identifier: BSD-3-Clause
#include "crash_record.hpp"

#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstring>

#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/core/trace_context.hpp"
#include "crash_handler.hpp"
#include "stack_text.hpp"

namespace bulwark::crashes {

namespace {

constexpr std::size_t record_bytes_max = 32u << 10;

std::uint64_t first_number(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, 16);
  return number;
}

std::string_view after_first_word(std::string_view text) { return text.substr(text.find(' ') + 1); }

}  // namespace

std::string signal_text(int signal) {
  const char* name = ::sigabbrev_np(signal);
  if (!name) return "signal " + std::to_string(signal);
  return "SIG" + std::string{name} + " (" + ::sigdescr_np(signal) + ')';
}

crash_record::crash_record(int descriptor) : text_(record_bytes_max, '\0') {
  text_.resize(
      static_cast<std::size_t>(std::max<ssize_t>(::pread(descriptor, text_.data(), text_.size(), 0), 0)));
}

std::vector<std::string_view> crash_record::values_of(std::string_view key) const {
  std::vector<std::string_view> values;
  std::string_view rest = text_;
  for (auto end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
    const auto line = rest.substr(0, end);
    if (line.substr(0, line.find(' ')) == key) values.push_back(after_first_word(line));
    rest.remove_prefix(end + 1);
  }
  return values;
}

std::optional<std::string> crash_record::value_of(std::string_view key) const {
  const auto values = values_of(key);
  if (values.empty()) return std::nullopt;
  return one_line(values.front());
}

std::string crash_record::cause() const {
  const auto signal = value_of("signal");
  if (!signal) return {};
  auto text = signal_text(static_cast<int>(first_number(*signal)));
  if (const auto address = value_of("address")) text += " at address " + hexadecimal(first_number(*address));
  if (value_of("overflow")) text += " from a stack overflow";
  if (const auto sender = value_of("sender"))
    text += " sent by process " + std::to_string(first_number(*sender));
  if (const auto type = value_of("terminate"))
    text +=
        type->empty() ? " from std::terminate" : " from std::terminate after an uncaught " + demangled(*type);
  return text;
}

std::string crash_record::circumstances() const {
  std::string text;
  if (const auto actor = value_of("actor")) text += " in \"" + *actor + '"';
  if (const auto type = value_of("type")) text += " while handling " + demangled(*type);
  if (const auto work = value_of("work")) text += " while handling " + *work;
  if (const auto trace = value_of("trace"))
    text += ", trace " +
            request_tracing::trace_context{first_number(*trace), first_number(after_first_word(*trace))}
                .trace_id();
  std::vector<code_address> frames;
  for (const auto frame : values_of("frame"))
    frames.push_back({after_first_word(frame), first_number(frame)});
  // Another build has other functions at these offsets.
  const bool is_same_build = first_number(value_of("executable").value_or("")) == executable_id();
  if (!frames.empty()) text += "; stack: " + one_line(stack_text(frames, is_same_build));
  return text;
}

}  // namespace bulwark::crashes
