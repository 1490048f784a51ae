// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/proxy_actor.hpp"
#include "bulwark/actors/request_meter.hpp"
#include "bulwark/actors/tracing.hpp"

namespace bulwark {

namespace {

request_context_registration register_next_request(const asking& context, duration timeout,
                                                   const request_tracing::trace_context& trace,
                                                   instant sent_at) {
  // The context must be registered before the request is sent. CAF's ids are sequential, so the next id is
  // predictable.
  const auto last = context.self->new_request_id(caf::message_priority::normal);
  const auto self = context.self->address();
  return {self, caf::message_id{last.integer_value() + 1},
          std::make_shared<const request_context>(request_context{
              context.self->clock().now() + timeout, self, context.above, {}, trace, sent_at})};
}

/// Only requests to named services get a span, which keeps the library's own messages out of traces.
class metered_request final : public detail::open_request {
 public:
  metered_request(const asking& context, const caf::actor& receiver, duration timeout)
      : caller_{context.trace} {
    if (const auto* proxy = actor_as<const proxy_actor>(receiver)) meter_ = proxy->meter;
    if (meter_) span_ = request_tracing::span{caller_, request_tracing::span_kind::client};
    registration_ =
        register_next_request(context, timeout, meter_ ? span_.context() : caller_, span_.start());
  }

  request_tracing::trace_context finish(const caf::error& error) override {
    if (error == caf::sec::request_timeout) registration_.give_up();
    if (!meter_) return caller_;
    const auto length = span_.elapsed();
    const bool has_failed = request_tracing::is_failure(error);
    meter_->observe(length, bool{error}, has_failed);
    span_.end(length, has_failed,
              [&] { return request_tracing::describe_outcome("ask " + meter_->name, error); });
    return caller_;
  }

 private:
  const request_tracing::trace_context caller_;
  request_tracing::request_meter* meter_ = nullptr;
  request_tracing::span span_;
  request_context_registration registration_;
};

}  // namespace

void meter_as_service(const caf::actor& handle, const std::string& name) {
  auto* const proxy = actor_as<proxy_actor>(handle);
  if (proxy && !proxy->meter) proxy->meter = &request_tracing::request_meter::of("service", name);
}

request_context_registration detail::note_next_request(const asking& context, duration timeout) {
  return register_next_request(context, timeout, context.trace, {});
}

std::unique_ptr<detail::open_request> detail::begin_request(const asking& context, const caf::actor& receiver,
                                                            duration timeout) {
  return std::make_unique<metered_request>(context, receiver, timeout);
}

}  // namespace bulwark
