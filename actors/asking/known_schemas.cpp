// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/known_schemas.hpp"

#include <algorithm>
#include <mutex>
#include <unordered_map>

#include "bulwark/actors/core/stable_hash.hpp"

namespace bulwark {
namespace {

/// There is one schema for each version of each type.
constexpr std::size_t known_schemas_max = 65'536;

struct schema_cache {
  form_ptr find(std::uint64_t fingerprint) {
    const std::lock_guard guard{mutex};
    const auto found = by_fingerprint.find(fingerprint);
    return found == by_fingerprint.end() ? nullptr : found->second;
  }

  std::mutex mutex;
  std::unordered_map<std::uint64_t, form_ptr> by_fingerprint;
};

/// It is never destroyed, because threads may still use it while the process exits.
schema_cache& cached_schemas() {
  static auto& cache = *new schema_cache;
  return cache;
}

}  // namespace

form_ptr learn_schema(std::string_view text) {
  auto& cache = cached_schemas();
  const auto fingerprint = stable_hash_of(text);
  if (auto known = cache.find(fingerprint)) return known;
  auto parsed = object_form::parse(text);
  const std::lock_guard guard{cache.mutex};
  if (parsed && cache.by_fingerprint.size() < known_schemas_max)
    cache.by_fingerprint.emplace(fingerprint, parsed);
  return parsed;
}

void learn_schemas(const std::vector<std::string>& texts) {
  for (const auto& text : texts) learn_schema(text);
}

form_ptr schema_of(const packed& value) {
  if (auto known = cached_schemas().find(value.schema); known && known->text() == value.form) return known;
  return learn_schema(value.form);
}

void add_schema_of(const packed& value, std::vector<std::string>& texts) {
  const auto known = cached_schemas().find(value.schema);
  if (known && !std::ranges::contains(texts, known->schema())) texts.push_back(known->schema());
}

void require_compatible(const form_ptr& written, const object_form& own) {
  if (!written)
    throw schema_error{"this program cannot read a value without a schema as " +
                       std::string{own.root().type}};
  if (const auto conflict = find_incompatibility(written->root(), own.root()); !conflict.empty())
    throw schema_error{conflict};
}

}  // namespace bulwark
