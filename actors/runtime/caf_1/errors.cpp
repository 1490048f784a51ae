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

/// The registry is never destroyed, because threads may still log while the process exits.
category_names& registered_categories() {
  static auto& registry = *new category_names;
  return registry;
}

}  // namespace

void detail::name_category(error_category category, std::string_view name) {
  if (name.empty()) return;
  const std::lock_guard guard{registered_categories().mutex};
  registered_categories().names[category] = name;
}

std::string category_text(error_category category) {
  auto& registry = registered_categories();
  const std::lock_guard guard{registry.mutex};
  const auto found = registry.names.find(category);
  return std::string{found == registry.names.end() ? caf::query_type_name(category) : found->second};
}

/// CAF 1 constructs errors only from enums. A copy owns its context, which is not itself constant.
caf::error with_context(const caf::error& error, caf::message context) {
  auto copy = error;
  const_cast<caf::message&>(copy.context()) = std::move(context);
  return copy;
}

// A CAF 1 configuration has no error renderers. Errors are printed by the `to_string` of their enum.
void render_by_sentence(caf::actor_system_config&, error_category) {}
void learn_errors_of(const caf::actor_system_config&) {}

bool learnt_text_lacks_context(const caf::error& reason) { return reason && !reason.context().empty(); }

std::string learnt_error_text(const caf::error& reason) {
  if (!reason || reason.category() < caf::first_custom_type_id) return {};
  const auto* type = caf::detail::global_meta_object_or_null(reason.category());
  // The category can only be a non-enum type if the error came from a peer with different types.
  if (!type || type->simple_size != 1 || is_explained(reason.category())) return {};
  const auto code = reason.code();
  std::string text;
  type->stringify(text, &code);
  return text == std::to_string(code) ? std::string{} : text;
}

}  // namespace bulwark
