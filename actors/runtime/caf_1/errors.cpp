// SPDX-License-Identifier: BSD-3-Clause
#include <caf/all.hpp>
#include <map>
#include <mutex>

#include "bulwark/actors/error_names.hpp"
#include "runtime/error_words.hpp"

namespace bulwark {

namespace {

struct category_names {
  std::mutex mutex;
  std::map<error_category, std::string_view> names{{category_of<caf::sec>, "system"},
                                                   {category_of<caf::exit_reason>, "exit"},
                                                   {category_of<caf::pec>, "parser"}};
};

/// Never destroyed, as threads may still log while the process ends.
category_names& all_categories() {
  static auto& all = *new category_names;
  return all;
}

}  // namespace

void detail::name_category(error_category category, std::string_view name) {
  if (name.empty()) return;
  const std::lock_guard guard{all_categories().mutex};
  all_categories().names[category] = name;
}

std::string category_text(error_category category) {
  auto& all = all_categories();
  const std::lock_guard guard{all.mutex};
  const auto found = all.names.find(category);
  return std::string{found == all.names.end() ? caf::query_type_name(category) : found->second};
}

// A configuration of CAF 1 knows nothing of errors: the `to_string` of their enum tells them.
void render_by_sentence(caf::actor_system_config&, error_category) {}
void learn_errors_of(const caf::actor_system_config&) {}

std::string learnt_error_text(const caf::error& reason) {
  if (!reason || reason.category() < caf::first_custom_type_id) return {};
  const auto* type = caf::detail::global_meta_object_or_null(reason.category());
  // Only a peer with other types could name one here that is no enum.
  if (!type || type->simple_size != 1 || is_explained(reason.category())) return {};
  const auto code = reason.code();
  std::string text;
  type->stringify(text, &code);
  return text == std::to_string(code) ? std::string{} : text;
}

}  // namespace bulwark
