// SPDX-License-Identifier: BSD-3-Clause
#include <caf/all.hpp>
#include <map>
#include <mutex>

#include "bulwark/actors/error_names.hpp"
#include "runtime/error_words.hpp"

namespace bulwark {

namespace {

struct renderer_registry {
  std::mutex mutex;
  std::map<error_category, caf::actor_system_config::error_renderer> renderers;
};

/// The registry is never destroyed, because threads may still log while the process exits.
renderer_registry& registered_renderers() {
  static auto& registry = *new renderer_registry;
  return registry;
}

std::string render_error(std::uint8_t code, error_category category, const caf::message& context) {
  return error_sentence({code, category, context});
}

}  // namespace

/// CAF decodes an atom letter by letter. Nearly all errors are in the system category, which has a fast path.
[[gnu::hot, gnu::flatten]] std::string category_text(error_category category) {
  return category == category_of<caf::sec> ? std::string{"system"} : caf::to_string(category);
}

caf::error with_context(const caf::error& error, caf::message context) {
  return {error.code(), error.category(), std::move(context)};
}

void render_by_sentence(caf::actor_system_config& config, error_category category) {
  config.add_error_category(category, render_error);
}

void learn_errors_of(const caf::actor_system_config& config) {
  for (const auto& [category, renderer] : config.error_renderers) {
    const auto* function = renderer.target<decltype(&render_error)>();
    const bool is_ours = function && *function == &render_error;  // Our own renderer would recurse.
    if (is_ours || is_explained(category)) continue;
    const std::lock_guard guard{registered_renderers().mutex};
    registered_renderers().renderers[category] = renderer;
  }
}

bool learnt_text_lacks_context(const caf::error&) { return false; }

std::string learnt_error_text(const caf::error& reason) {
  if (!reason) return {};
  caf::actor_system_config::error_renderer renderer;
  {
    auto& registry = registered_renderers();
    const std::lock_guard guard{registry.mutex};
    if (const auto found = registry.renderers.find(reason.category()); found != registry.renderers.end())
      renderer = found->second;
  }
  return renderer ? renderer(reason.code(), reason.category(), reason.context()) : std::string{};
}

}  // namespace bulwark

/// In CAF 0.17, `to_string(error)` calls this function. CAF's version consults no actor system, so it prints
/// custom errors as numbers. The linker prefers this definition to that of the shared library. It is weak, so
/// a statically linked CAF keeps its own.
[[gnu::weak]] std::string caf::actor_system_config::render(const caf::error& reason) {
  using bulwark::category_of;
  if (!reason) return "none";
  const auto category = reason.category();
  decltype(&render_sec) render_code = nullptr;
  if (category == category_of<sec>) {
    render_code = render_sec;
  } else if (category == category_of<exit_reason>) {
    render_code = render_exit_reason;
  } else if (category == category_of<pec>) {
    render_code = render_pec;
  }
  if (!render_code) return bulwark::error_sentence(reason);
  auto text = render_code(reason.code(), category, reason.context());
  const auto meaning = reason.context().empty() ? bulwark::meaning_of_code(category, reason.code()) : "";
  return meaning.empty() ? text : text + ": " + meaning;
}
