// SPDX-License-Identifier: BSD-3-Clause
#include "one_phase_commit.hpp"

#include <algorithm>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/tracing.hpp"

namespace bulwark::detail {

namespace {

/// The hosts save larger changes themselves, because they pace their writes.
constexpr std::size_t commit_bytes_max = 64u << 10;

class one_phase_commit : public std::enable_shared_from_this<one_phase_commit> {
  using commit_offer = consensus::keys::commit_offer;
  using offer_kind = consensus::keys::offer_kind;
  using decision = consensus::arbitration::decision;
  using lock_request = consensus::key_control::lock_request;
  using lock_step = consensus::key_control::lock_step;

 public:
  one_phase_commit(asking context, one_phase_plan plan, later<one_phase_result>::taker callback)
      : context_{std::move(context)}, plan_{std::move(plan)}, callback_{std::move(callback)} {}

  void collect_offers() {
    std::vector<later<commit_offer>> requests;
    requests.reserve(plan_.keys.size() + 1);
    for (const auto& key : plan_.keys)
      requests.push_back(
          ask<commit_offer>(
              key.handle, duration::max(),
              lock_request{.step = lock_step::offer, .attempt = plan_.attempt, .calls = key.calls})
              .reads_only());
    requests.push_back(ask(plan_.arbiter, duration::max(), plan_.name).reads_only());
    plan_.keys.push_back({plan_.arbiter, consensus::arbitration::arbiter_service});
    auto limited = context_;
    limited.deadline = plan_.offers_by;
    when_all(std::move(requests))
        .start(limited, [this, self = shared_from_this()](caf::expected<std::vector<commit_offer>> offers) {
          if (offers) return commit(std::move(*offers));
          withdraw_all();
          callback_(caf::make_error(service_error::not_handled,
                                    "the transaction was aborted: " + error_sentence(offers.error())));
        });
  }

 private:
  void commit(std::vector<commit_offer> offers) {
    if (offers.back().kind == offer_kind::decided) {
      withdraw_all();
      return callback_(one_phase_result{unpack<decision>(offers.back().change.what.state)});
    }
    const bool is_declined = std::ranges::contains(offers, offer_kind::declined, &commit_offer::kind);
    consensus::keys::commit_request request{plan_.group, plan_.attempt, {}, plan_.offers_by};
    std::size_t size = 0;
    for (std::size_t index = 0; index < offers.size(); ++index) {
      const auto& key = plan_.keys[index];
      size += offers[index].change.size();
      if (offers[index].kind == offer_kind::unchanged) {
        released_.push_back(key.handle);
      } else {
        request.keys.push_back({key.handle, key.service, std::move(offers[index])});
      }
    }
    if (is_declined || size > commit_bytes_max) return fall_back();
    request_tracing::in_span("save", ask(plan_.writer, duration::max(), std::move(request)))
        .start(context_, [this, self = shared_from_this()](const caf::expected<bool>& is_applied) {
          if (is_applied && *is_applied)
            return callback_(one_phase_result{unpack<decision>(plan_.name.decision)});
          if (is_applied || outcome_of(is_applied.error()) == request_outcome::not_done) return fall_back();
          callback_(is_applied.error());
        });
  }

  void fall_back() {
    caf::anon_send(plan_.arbiter, lock_request{lock_step::withdraw, plan_.attempt});
    callback_(one_phase_result{.released = std::move(released_)});
  }

  void withdraw_all() const {
    for (const auto& key : plan_.keys)
      caf::anon_send(key.handle, lock_request{lock_step::withdraw, plan_.attempt});
  }

  const asking context_;
  one_phase_plan plan_;  ///< The name becomes its last key.
  const later<one_phase_result>::taker callback_;
  std::vector<caf::actor> released_;
};

}  // namespace

void commit_in_one_phase(const asking& context, one_phase_plan plan,
                         later<one_phase_result>::taker callback) {
  std::make_shared<one_phase_commit>(context, std::move(plan), std::move(callback))->collect_offers();
}

}  // namespace bulwark::detail
