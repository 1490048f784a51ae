// SPDX-License-Identifier: BSD-3-Clause
// Goal: the reference parameters of a behaviour stay valid for as long as its actor runs, and no longer.
#include <span>

#include "bulwark/actors/node_config.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/supervision/actor_child.hpp"

namespace bulwark {
namespace {

static_assert(detail::view_of_temporary<std::span<const int>, std::vector<int>>);
static_assert(!detail::view_of_temporary<std::span<const int>, std::vector<int>&>);

caf::behavior repeat_arguments(service_actor*, const std::shared_ptr<std::string>& first,
                               std::string_view second, const std::string_view& third) {
  return {[&first, second, &third](bool) { return *first + std::string{second}.append(third); }};
}

TEST(child_arguments, references_and_views_last_until_the_actor_exits) {
  const auto text = std::make_shared<std::string>("a");
  {
    node_config config;
    caf::actor_system system{config};
    const auto server =
        actor_child("server", repeat_arguments, std::cref(text), std::string(40, 'b'), std::cref(*text))
            .start(system, {})
            .handle;
    const caf::scoped_actor self{system};
    self->request(server, std::chrono::seconds{30}, true)
        .receive([](const std::string& all) { EXPECT_EQ(all, 'a' + std::string(40, 'b') + 'a'); },
                 [](const caf::error& problem) { ADD_FAILURE() << error_text(problem); });
    EXPECT_EQ(text.use_count(), 2);
    kill_now(server);
  }
  EXPECT_EQ(text.use_count(), 1);
}

}  // namespace
}  // namespace bulwark
