// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/repetition.hpp"

namespace bulwark::consensus::partitions {

namespace {

/// Starts each repetition separately, so that they do not build a long chain of futures.
void repeat_from(const std::function<later<bool>()>& step, const asking& context,
                 const later<done>::taker& callback) {
  step().start(context, [=](caf::expected<bool> is_done) {
    if (!is_done) return callback(std::move(is_done.error()));
    if (*is_done) return callback(done{});
    repeat_from(step, context, callback);
  });
}

}  // namespace

later<done> repeat_until_done(std::function<later<bool>()> step) {
  return later<done>{[step = std::move(step)](const asking& context, const later<done>::taker& callback) {
                       repeat_from(step, context, callback);
                     },
                     false};
}

}  // namespace bulwark::consensus::partitions
