// SPDX-License-Identifier: BSD-3-Clause
#include <atomic>
#include <caf/all.hpp>
#include <caf/io/middleman.hpp>
#include <cstdio>
#include <cstdlib>
#include <stdexcept>

#include "bulwark/actors/handling_scope.hpp"
#include "runtime/message_types.hpp"

namespace bulwark {

namespace {

// Local ids lie between bulwark's own blocks and those of applications.
constexpr caf::type_id_t first_local_id = caf::first_custom_type_id + 300;
constexpr caf::type_id_t local_ids_end = caf::first_custom_type_id + 1000;
/// The blocks of applications usually stay below this id.
constexpr caf::type_id_t guarded_ids_end = 4096;

/// CAF calls the functions of a type without checking that the type is registered.
[[noreturn]] void abort_for_unknown_type() noexcept {
  std::fputs(
      "bulwark: a message was made of a type whose block of type ids was not added. Call "
      "bulwark::add_messages<caf::id_block::NAME>(config) before the actor system is made\n",
      stderr);
  std::abort();
}

}  // namespace

bool detail::learn_types_of_caf() {
  static const bool done = [] {
    caf::core::init_global_meta_objects();
    caf::io::middleman::init_global_meta_objects();
    // The table is resized now, because growing moves it, and local types may be added while actors run.
    const auto known = caf::detail::global_meta_objects().size();
    if (known >= guarded_ids_end) return true;
    for (auto& type : caf::detail::resize_global_meta_objects(guarded_ids_end).subspan(known)) {
      type = {};
      type.destroy = [](void*) noexcept { abort_for_unknown_type(); };
      type.copy_construct = [](void*, const void*) { abort_for_unknown_type(); };
    }
    return true;
  }();
  return done;
}

void detail::make_room_for_types(caf::type_id_t end) {
  learn_types_of_caf();
  if (caf::detail::global_meta_objects().size() < end) caf::detail::resize_global_meta_objects(end);
}

caf::type_id_t detail::add_local_type(const caf::detail::meta_object& type) {
  static constinit std::atomic<caf::type_id_t> next{first_local_id};
  learn_types_of_caf();
  const auto id = next++;
  if (id >= local_ids_end)
    throw std::length_error{"more than 800 types of messages have no type id: give one to " +
                            std::string{type.type_name} + " and others, with CAF_ADD_TYPE_ID"};
  caf::detail::set_global_meta_objects(id, caf::make_span(&type, 1));
  return id;
}

std::string part_type_text(caf::type_id_t type) {
  if (type == caf::type_id_v<int>) return "int";
  if (type == caf::type_id_v<unsigned>) return "unsigned";
  if (type == caf::type_id_v<caf::unit_t>) return "void";
  const std::string name{caf::query_type_name(type)};
  if (name.empty()) return "the type with the id " + std::to_string(type);
  return name.starts_with("int") || name.starts_with("uint") ? "std::" + name : name;
}

std::string_view handling_scope::type() const noexcept { return caf::query_type_name(type_); }

bool can_travel(const caf::actor_system&, caf::type_id_t type) {
  return (type < first_local_id || type >= local_ids_end) && caf::detail::global_meta_object_or_null(type);
}

}  // namespace bulwark
