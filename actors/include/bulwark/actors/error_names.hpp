// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// Puts the codes of an error category into words.
using error_names = std::string (*)(std::uint8_t code);

/// Has error_text() tell the errors of a category by these names; without them it gives the bare number. For
/// libraries with errors of their own, when they add their messages. Thread-safe.
void name_errors(error_category category, error_names names);

/// What the codes of a category mean, for people who never saw their names: a clause without a full stop that
/// says what happened and, if there is one, the way out. Empty for a code that says it all. Thread-safe.
void explain_errors(error_category category, error_names meanings);

/// The errors that an application registered with CAF are told by its own words from now on, also by
/// error_text() and to_string(), which know no actor system. Thread-safe.
void learn_errors_of(const caf::actor_system_config& config);

/// The name of an error and what it is about: its context if it has one, else what it means in general. So
/// does `to_string(error)` of CAF 0.17, in every program that has this library.
[[nodiscard]] std::string error_sentence(const caf::error& reason);

/// name_errors() and explain_errors(), and has systems of this configuration tell the category that way.
void describe_errors(caf::actor_system_config& config, error_category category, error_names names,
                     error_names meanings);

/// In the words of learn_errors_of(); empty if there are none.
[[nodiscard]] std::string learnt_error_text(const caf::error& reason);

}  // namespace bulwark
