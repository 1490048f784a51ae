// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/behaviour_function.hpp"
#include "bulwark/consensus/application_part.hpp"
#include "bulwark/supervision/isolated_child.hpp"

namespace bulwark {

/// Works like service(), but runs the actor in child processes of each node; see docs/isolation.md.
///
///     .parts = {isolated_service("ocr", recognizing, {.processes = 4, .memory_max = 512_MiB}, "eng")}
///
/// The arguments may have any type, because each process creates them again on its way through main().
template <class Self, class... Parameters, class... Arguments>
[[nodiscard]] application_part isolated_service(const std::string& name,
                                                caf::behavior (*behaviour)(Self*, Parameters...),
                                                const process_pool_options& options = {},
                                                Arguments... arguments) {
  const auto with_arguments = [=]([[maybe_unused]] const services& names, const auto& use) {
    if constexpr (sizeof...(Parameters) == sizeof...(Arguments))
      return use(arguments...);
    else
      return use(arguments..., names);
  };
  const auto definition = detail::define_isolated(name, [=](const detail::isolated_start& start) {
    return with_arguments(start.names, [&](const auto&... all) {
      return detail::spawn_isolated(start.system, behaviour, all...);
    });
  });
  return {.children = [=](const services& names) {
    const auto in_process =
        with_arguments(names, [&](const auto&... all) { return actor_child(name, behaviour, all...); });
    return std::vector{detail::isolated_pool(names, name, options, definition, in_process)};
  }};
}

/// Does the same for a lambda with captures, which each process also creates again.
template <detail::behaviour_function Function, class... Arguments>
[[nodiscard]] application_part isolated_service(const std::string& name, Function behaviour,
                                                const process_pool_options& options = {},
                                                Arguments... arguments) {
  return isolated_service(name, detail::pointer_to_call<Function>, options, std::move(behaviour),
                          std::move(arguments)...);
}

}  // namespace bulwark
