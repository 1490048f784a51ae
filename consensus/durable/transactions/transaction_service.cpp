// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/transaction_service.hpp"

#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/keyed_service.hpp"
#include "keyed/arbiter_messages.hpp"
#include "transaction_attempt.hpp"

namespace bulwark::consensus {

namespace {

using arbitration::decision;

caf::behavior arbitrate(keyed_actor<decision>* self, duration retention) {
  const auto core = std::make_shared<arbitration::arbiter>(self->kept(), self->token());
  return handlers(
      self,
      [self, core](const arbitration::open_attempt& request) {
        if (self->kept().is_made()) return self->kept();
        core->open(request.number);
        return decision{.token = self->token()};
      },
      [self, core, retention](const arbitration::propose& request) {
        if (!core->decide(request.proposal)) return self->kept();
        for (const auto& [entry] : request.outbox) self->add_to_outbox(entry);
        self->set_label({}, retention);
        return self->kept();
      },
      [core](const arbitration::resolve& request) -> later<bool> {
        const auto verdict = core->resolve(request.attempt);
        if (verdict == arbitration::resolution::ask_again) return caf::make_error(service_error::fenced);
        return verdict == arbitration::resolution::committed;
      });
}

}  // namespace

application_part transaction_service(const transaction_storage_options& options) {
  if (options.retention < bulwark::detail::name_retention_min)
    throw std::invalid_argument{"the retention of transactions is too short; expected at least 20 seconds"};
  // An arbiter forgets its open attempts when it stops. Its handlers are short and are fenced by their
  // tokens.
  const keyed_options settings{.idle = bulwark::detail::attempt_timeout_max,
                               .bytes_max = options.bytes_max,
                               .takeover = key_takeover::at_once};
  auto kind = keyed_kind_of(arbitration::arbiter_service, settings, arbitrate, options.retention);
  kind.size_option = "transaction_storage_options::bytes_max";
  kind.needs_version_3 = true;
  kind.continues_work = [](const caf::message& content) {
    return !content.match_elements<arbitration::open_attempt>() &&
           !content.match_elements<one_phase::look_up_name>();
  };
  // A decision is final, and a host that has been replaced cannot make one.
  kind.allows_stale_reply = [](const caf::message&) { return true; };
  kind.name_retention = options.retention;
  return keyed_part(arbitration::arbiter_service, [kind](const services&) { return kind; });
}

}  // namespace bulwark::consensus
