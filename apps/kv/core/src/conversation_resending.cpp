// SPDX-License-Identifier: BSD-3-Clause
#include <charconv>

#include "bulwark/kv/core/conversation.hpp"

#include "lengthy.hpp"

/// This file resends writes whose outcome is unknown, if the state machine recognizes repetitions: typed
/// batches, and single commands of a session.
namespace bulwark::kv {

namespace {

constexpr int write_resends_max = 2;
/// A script that processes a million jobs can outlast several attempts of five seconds.
constexpr int script_resends_max = 23;
/// Giving up may lose a popped element. Without a leader, each attempt takes a second.
constexpr int blocking_resends_max = 60;

}  // namespace

void conversation::prepare_for_resending(std::string& payload) {
  if (!in_doubt_) resends_left_ = repeatable_ ? 1 : 0;
  // The answer to a change of the settings contains password hashes, so it is not cached.
  if (version_ != batch_version::typed || kind_ != consensus::request_kind::write || is_alone_) return;
  if (identity_.connection == 0) {
    const auto digits = server_.secret_digits(16);
    std::from_chars(digits.data(), digits.data() + digits.size(), identity_.connection, 16);
    if (identity_.connection == 0) return;
  }
  identity_.is_resent = in_doubt_;
  if (!in_doubt_) {
    ++identity_.number;
    identity_.sent_after = server_.applied_batches();
    resends_left_ = blocked_ ? blocking_resends_max : write_resends_max;
  }
  put_identity(payload, identity_);
}

/// If the submission is not resent, `result` becomes the outcome of all its attempts together.
bool conversation::resends(consensus::outcome& result, std::string_view answer) {
  using consensus::outcome;
  const bool was_in_doubt = std::exchange(in_doubt_, false);
  if (result == outcome::done) {
    if (answer == forgotten_answer) result = outcome::unknown;
    return false;
  }
  if (was_in_doubt) result = outcome::unknown;
  if (result != outcome::unknown || resends_left_ == 0) return false;
  if (!was_in_doubt && resends_left_ == write_resends_max && runs_script(kept_))
    resends_left_ = script_resends_max;
  --resends_left_;
  in_doubt_ = true;
  resumed_ = std::exchange(kept_, {});
  if (was_in_doubt) back_off();
  return true;
}

void conversation::back_off() {
  wait_ = std::chrono::milliseconds{100};
  awaiting_ = awaiting::turn;
}

}  // namespace bulwark::kv
