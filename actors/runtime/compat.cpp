// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/compat.hpp"

#include <cxxabi.h>
#include <algorithm>
#include <caf/all.hpp>
#include <cstdlib>
#include <map>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/process_messages.hpp"
#include "elements.hpp"

namespace bulwark {

namespace {

/// Of the libraries above this one.
struct named_categories {
  std::mutex mutex;
  std::map<error_category, error_names> names;
};

named_categories& all_named() {
  static named_categories all;
  return all;
}

error_names names_of(error_category category) {
  auto& all = all_named();
  const std::lock_guard guard{all.mutex};
  const auto found = all.names.find(category);
  return found == all.names.end() ? nullptr : found->second;
}

[[gnu::hot]] std::string code_text(const caf::error& reason) {
  if (reason.category() == category_of<caf::exit_reason>)
    return caf::to_string(static_cast<caf::exit_reason>(reason.code()));
  if (reason.category() == category_of<caf::sec>) return caf::to_string(static_cast<caf::sec>(reason.code()));
  if (reason.category() == category_of<service_error>)
    return to_string(static_cast<service_error>(reason.code()));
  if (const auto names = names_of(reason.category())) return names(reason.code());
  if (auto learnt = learnt_error_text(reason); !learnt.empty()) return learnt;
  return category_text(reason.category()) + " error " + std::to_string(reason.code());
}

/// CAF turns an exception into this; service_actor adds its type, its words, and the names of its bases.
[[gnu::hot]] bool is_exception(const caf::error& reason) {
  if (!reason || reason.context().size() < 2 || reason != caf::sec::runtime_error) return false;
  for (std::size_t at = 0; at < reason.context().size(); ++at)
    if (!reason.context().match_element<std::string>(at)) return false;
  return true;
}

constexpr std::size_t bases_max = 32;  ///< of one exception

/// Adds what an object of this type can be caught as: public bases, as the Itanium C++ ABI tells them.
void add_bases(const std::type_info& type, std::vector<std::string>& names) {
  std::vector<const std::type_info*> above;
  if (const auto* single = dynamic_cast<const abi::__si_class_type_info*>(&type)) {
    above.push_back(single->__base_type);
  } else if (const auto* multiple = dynamic_cast<const abi::__vmi_class_type_info*>(&type)) {
    for (unsigned at = 0; at < multiple->__base_count; ++at)
      if (const auto& base = multiple->__base_info[at]; base.__is_public_p())
        above.push_back(base.__base_type);
  }
  for (const auto* base : above) {
    auto name = type_text(*base);
    if (names.size() >= bases_max || std::ranges::find(names, name) != names.end()) continue;
    names.push_back(std::move(name));
    add_bases(*base, names);
  }
}

caf::error error_of_thrown(const std::type_info& type, std::string words) {
  std::vector<std::string> bases;
  add_bases(type, bases);
  caf::message_builder context;
  context.append(type_text(type)).append(std::move(words));
  for (auto& name : bases) context.append(std::move(name));
  return error_with(caf::sec::runtime_error, context.move_to_message());
}

/// What was given along with the code: a lone text as it is, anything else in CAF's own notation.
std::string context_text(const caf::message& context) {
  if (context.match_elements<std::string>()) return context.get_as<std::string>(0);
  return caf::to_string(context);
}

exit_kind kind_of(const caf::error& reason) {
  if (!reason) return exit_kind::normal;
  if (reason.category() != category_of<caf::exit_reason>) return exit_kind::failure;
  switch (static_cast<caf::exit_reason>(reason.code())) {
    case caf::exit_reason::normal: return exit_kind::normal;
    case caf::exit_reason::user_shutdown: return exit_kind::shutdown;
    case caf::exit_reason::kill:
    case caf::exit_reason::remote_link_unreachable:
    case caf::exit_reason::unreachable: return exit_kind::killed;
    default: return exit_kind::failure;
  }
}

}  // namespace

void name_errors(error_category category, error_names names) {
  auto& all = all_named();
  const std::lock_guard guard{all.mutex};
  all.names[category] = names;
}

[[gnu::hot]] std::string error_text(const caf::error& reason) {
  if (!reason) return "normal";
  if (reason.context().empty()) return code_text(reason);
  if (is_exception(reason))
    return reason.context().get_as<std::string>(0) + ": " + reason.context().get_as<std::string>(1);
  const auto context = context_text(reason.context());
  return context.empty() ? code_text(reason) : code_text(reason) + ": " + context;
}

[[gnu::hot]] exit_status describe_exit(const caf::error& reason) {
  exit_status status{kind_of(reason), error_text(reason)};
  // Whoever lost the connection to it knows no more than that; but rules may ask for just that.
  const bool is_lost =
      status.kind == exit_kind::killed && reason == caf::exit_reason::remote_link_unreachable;
  if (status.kind != exit_kind::failure && !is_lost) return status;
  if (!is_exception(reason)) {
    status.category = category_text(reason.category());
    status.code = reason.code();
    return status;
  }
  status.category = reason.context().get_as<std::string>(0);
  for (std::size_t at = 2; at < reason.context().size(); ++at)
    status.bases.push_back(reason.context().get_as<std::string>(at));
  return status;
}

std::string type_text(const std::type_info& type) {
  int problem = 0;
  const std::unique_ptr<char, decltype(&std::free)> readable{
      abi::__cxa_demangle(type.name(), nullptr, nullptr, &problem), &std::free};
  return problem == 0 ? readable.get() : type.name();
}

caf::error error_of_exception(const std::exception_ptr& thrown) {
  try {
    std::rethrow_exception(thrown);
  } catch (const detail::remote_exception& remote) {
    return remote.error;
  } catch (const std::exception& problem) {
    return error_of_thrown(typeid(problem), problem.what());
  } catch (...) {
    const std::string words = "no std::exception";
    if (const auto* type = abi::__cxa_current_exception_type()) return error_of_thrown(*type, words);
    return caf::make_error(caf::sec::runtime_error, std::string{"exception"}, words);
  }
}

caf::error shutdown_reason(std::string text) {
  return error_with(caf::exit_reason::user_shutdown,
                    text.empty() ? caf::message{} : caf::make_message(std::move(text)));
}

void kill_now(const caf::actor& victim) {
  if (!victim) return;
  caf::anon_send<caf::message_priority::high>(
      victim, caf::exit_msg{caf::actor_cast<caf::actor_addr>(victim), caf::exit_reason::kill});
}

void refuse(caf::mailbox_element& request, caf::error problem) {
  refuse(request, std::move(problem), caf::strong_actor_ptr{});
}

void refuse(caf::mailbox_element& request, caf::error problem, const caf::strong_actor_ptr& by) {
  if (!request.mid.is_request() || request.mid.is_answered()) return;
  if (request.sender) send_error(request.sender, request.mid, std::move(problem), by);
}

void ask_to_stop(const caf::actor& whom) {
  if (whom) caf::anon_send_exit(whom, caf::exit_reason::user_shutdown);
}

}  // namespace bulwark
