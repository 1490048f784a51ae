// SPDX-License-Identifier: BSD-3-Clause
#include "streamed_body.hpp"

namespace bulwark::fronts {

namespace {

later<http_answer> read_rest(const std::shared_ptr<http_answer>& answer) {
  if (answer->body.size() >= answer->source->size) {
    answer->source.reset();
    return std::move(*answer);
  }
  return answer->source->read(answer->body.size()).reads_only().then([answer](const std::string& piece) {
    answer->body += piece;
    return read_rest(answer);
  });
}

}  // namespace

later<http_answer> complete_in_memory(http_answer answer, const std::string& request_body) {
  if (answer.source) return read_rest(std::make_shared<http_answer>(std::move(answer)));
  if (answer.sink)
    return answer.sink->finish(request_body).otherwise([sink = answer.sink](const caf::error& cause) {
      const auto respond = [cause] { return http_routes::failure(cause); };
      return sink->abandon().otherwise([](const caf::error&) { return done{}; }).then(respond);
    });
  if (answer.shared_body) answer.body = answer.content();
  return answer;
}

}  // namespace bulwark::fronts
