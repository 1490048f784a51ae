// SPDX-License-Identifier: BSD-3-Clause
#include <array>

#include "bulwark/kv/core/conversation.hpp"
#include "explain.hpp"

/// The reply to SYNC is a file between two identical markers. The next piece is fetched whenever the client
/// has read enough. A client treats a missing second marker as a failure.
namespace bulwark::kv {

conversation::need conversation::begin_dump() {
  constexpr std::size_t mark_bytes = 40;
  if (refusal_) {
    reply_refusal();
    return need::more;
  }
  if (client_.subscriptions() > 0) {
    reply_error("ERR SYNC is not allowed on a connection with subscriptions; unsubscribe first");
    return need::more;
  }
  parser_.pop();
  dump_ = {server_.secret_digits(mark_bytes)};
  return go_on_dumping();
}

conversation::need conversation::go_on_dumping() {
  if (ends_soon_) {
    finished_ = true;
    return need::input;
  }
  const auto offset = std::to_string(dump_->given);
  begin_batch(consensus::request_kind::read, {}, batch_version::extended);
  batch_->add(command_id::piece, std::array<std::string_view, 2>{dump_->mark, offset});
  return need::submit;
}

void conversation::piece_answered(consensus::outcome result, std::string_view answer) {
  batch_count_ = 0;
  std::size_t executed = 0;
  const bool is_parsed = result == consensus::outcome::done && read_executed(answer, executed);
  const bool has_begun = dump_->given > 0;
  if (is_parsed && answer.starts_with('$')) {
    const auto piece = wire_reader{answer.substr(1)}.take<std::string_view>();
    if (!has_begun) output_.append("$EOF:").append(dump_->mark).append("\r\n");
    output_ += piece;
    dump_->given += piece.size();
    return;
  }
  if (has_begun) {
    if (is_parsed && answer.starts_with('_')) output_ += dump_->mark;
    finished_ = true;
  } else if (is_parsed && answer.starts_with('-')) {
    say(answer);
  } else {
    if (result != consensus::outcome::done) refuse_the_rest(result);
    reply_error(is_parsed && executed == 0 ? lacks_upgrade : explain(result));
  }
  dump_.reset();
}

}  // namespace bulwark::kv
