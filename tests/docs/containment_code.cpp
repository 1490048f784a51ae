// SPDX-License-Identifier: BSD-3-Clause
// The code of docs/isolation.md and docs/policies.md.
#include "bulwark/parts.hpp"
#include "bulwark/parts/external_program.hpp"
#include "bulwark/testkit/matchers.hpp"

using namespace bulwark;
using namespace bulwark::testkit;
using namespace std::chrono_literals;

namespace text {
struct thumbnail {};
struct picture {
  std::string bytes{};
};
struct count_words {
  using answer = int;
  std::string text{};
};
}  // namespace text
BULWARK_MESSAGES(text, 1000, thumbnail, picture, count_words)
using text::picture;
using text::thumbnail;

caf::behavior recognizing(caf::stateful_actor<picture, service_actor>* self);
caf::behavior decoding(service_actor* self);
void render(const thumbnail& job);

const application isolated{
    .parts = {isolated_service("ocr", recognizing, {.processes = 4, .memory_max = 512_MiB}),
              durable_jobs({worker_for<thumbnail>(render, {.isolated = true})})}};

const application external{
    .parts = {external_service<text::count_words>("words", {"python3", "words.py"}, {.processes = 2}),
              durable_jobs({external_worker_for<text::count_words>({"python3", "words.py"})})}};

TEST(decoder, restarts_after_a_segmentation_fault) {
  deterministic_system world;
  auto tree = observe(world, {.children = {isolated_child("decoder", decoding)}});
  send(tree / "decoder", caf::make_message(picture{"broken"}));
  EXPECT_THAT(tree, InOrder(Crashed("decoder", Reason("SIGSEGV")), Restarted("decoder")));
}

const call_policy payments{"payments",
                           {.breaker = {.failure_rate = 0.5, .slow_after = 2s},
                            .concurrency = {.calls = 5},
                            .retries = {.ratio = 0.1},
                            .scope = policy_scope::cluster}};
const call_policy public_api{"api", {.rate = {.calls = 50, .per = 1s, .per_caller = true}}};
