// SPDX-License-Identifier: BSD-3-Clause
#include <caf/all.hpp>
#include <map>
#include <mutex>

#include "bulwark/actors/error_names.hpp"
#include "runtime/error_words.hpp"

namespace bulwark {

namespace {

struct learnt_errors {
  std::mutex mutex;
  std::map<error_category, caf::actor_system_config::error_renderer> renderers;
};

/// Never destroyed, as threads may still log while the process ends.
learnt_errors& all_learnt() {
  static auto& all = *new learnt_errors;
  return all;
}

std::string render_error(std::uint8_t code, error_category category, const caf::message& context) {
  return error_sentence({code, category, context});
}

}  // namespace

/// CAF spells an atom out letter by letter; nearly all failures are of its own category.
[[gnu::hot, gnu::flatten]] std::string category_text(error_category category) {
  return category == category_of<caf::sec> ? std::string{"system"} : caf::to_string(category);
}

void render_by_sentence(caf::actor_system_config& config, error_category category) {
  config.add_error_category(category, render_error);
}

void learn_errors_of(const caf::actor_system_config& config) {
  for (const auto& [category, renderer] : config.error_renderers) {
    const auto* plain = renderer.target<decltype(&render_error)>();
    const bool is_ours = plain && *plain == &render_error;  // it would ask for itself
    if (is_ours || is_explained(category)) continue;
    const std::lock_guard guard{all_learnt().mutex};
    all_learnt().renderers[category] = renderer;
  }
}

std::string learnt_error_text(const caf::error& reason) {
  if (!reason) return {};
  caf::actor_system_config::error_renderer renderer;
  {
    auto& all = all_learnt();
    const std::lock_guard guard{all.mutex};
    if (const auto found = all.renderers.find(reason.category()); found != all.renderers.end())
      renderer = found->second;
  }
  return renderer ? renderer(reason.code(), reason.category(), reason.context()) : std::string{};
}

}  // namespace bulwark

/// What `to_string(error)` of CAF 0.17 calls, which asks no actor system and so tells errors of all
/// categories but its own by their numbers. The linker prefers this one to that of the shared library; where
/// CAF is linked statically its own remains, as this one is weak.
[[gnu::weak]] std::string caf::actor_system_config::render(const caf::error& reason) {
  using bulwark::category_of;
  if (!reason) return "none";
  const auto category = reason.category();
  const auto render_code = category == category_of<sec>           ? render_sec
                           : category == category_of<exit_reason> ? render_exit_reason
                           : category == category_of<pec>         ? render_pec
                                                                  : nullptr;
  if (!render_code) return bulwark::error_sentence(reason);
  auto text = render_code(reason.code(), category, reason.context());
  const auto meaning = reason.context().empty() ? bulwark::meaning_of_code(category, reason.code()) : "";
  return meaning.empty() ? text : text + ": " + meaning;
}
