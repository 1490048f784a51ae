// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/script_cache.hpp"

namespace bulwark::kv {

namespace {

/// Each script, library and function counts this many bytes in addition to its code.
constexpr std::size_t cache_overhead_bytes = 256;

}  // namespace

const std::string* script_cache::script(std::string_view digest) const {
  const auto found = scripts_.find(digest);
  return found == scripts_.end() ? nullptr : &found->second;
}

void script_cache::add_script(const std::string& digest, std::string_view code) {
  if (!scripts_.try_emplace(digest, code).second) return;
  in_order_.push_back(digest);
  script_bytes_ += code.size() + cache_overhead_bytes;
  for (; script_bytes_ > bytes_max && in_order_.size() > 1; in_order_.pop_front())
    script_bytes_ -= scripts_.extract(in_order_.front()).mapped().size() + cache_overhead_bytes;
}

void script_cache::forget_scripts() {
  scripts_.clear();
  in_order_.clear();
  script_bytes_ = 0;
}

std::pair<const script_cache::libraries_by_name::value_type*, const function_entry*> script_cache::function(
    std::string_view name) const {
  for (const auto& stored : libraries_)
    for (const auto& entry : stored.second.functions)
      if (equal_ignoring_case(entry.name, name)) return {&stored, &entry};
  return {};
}

bool script_cache::put_library(const std::string& name, library added) {
  const auto bytes_of = [](const library& stored) {
    return stored.code.size() + cache_overhead_bytes * (1 + stored.functions.size());
  };
  auto bytes = bytes_of(added);
  for (const auto& [other, stored] : libraries_) bytes += other == name ? 0 : bytes_of(stored);
  if (bytes > bytes_max) return false;
  libraries_[name] = std::move(added);
  return true;
}

bool script_cache::forget_library(std::string_view name) { return libraries_.erase(std::string{name}) > 0; }

void script_cache::save(std::string& out) const {
  wire_writer writer{out};
  writer.put(static_cast<std::uint32_t>(in_order_.size()));
  for (const auto& digest : in_order_) writer.write(digest, *script(digest));
  writer.put(static_cast<std::uint32_t>(libraries_.size()));
  for (const auto& [name, stored] : libraries_) {
    writer.write(name, stored.code, static_cast<std::uint32_t>(stored.functions.size()));
    for (const auto& entry : stored.functions)
      writer.write(entry.name, std::uint8_t{entry.only_reads}, std::uint8_t{entry.runs_without_memory});
  }
}

bool script_cache::read(wire_reader& in) {
  for (auto count = in.take_count(8); count > 0 && in.good(); --count) {
    const auto digest = in.take<std::string>();
    add_script(digest, in.take<std::string_view>());
  }
  for (auto count = in.take_count(12); count > 0 && in.good(); --count) {
    auto& stored = libraries_[in.take<std::string>()];
    in.read(stored.code);
    for (auto functions = in.take_count(6); functions > 0 && in.good(); --functions)
      stored.functions.push_back({in.take<std::string>(), in.take_flag(), in.take_flag()});
  }
  return in.good();
}

}  // namespace bulwark::kv
