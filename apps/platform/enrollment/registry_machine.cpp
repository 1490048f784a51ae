// SPDX-License-Identifier: BSD-3-Clause
#include "registry_machine.hpp"

#include <utility>

#include "bulwark/consensus/core/state_machine_decorator.hpp"

namespace bulwark::node {

namespace {

using consensus::bytes;
using enrolment::node_registry;

constexpr std::string_view registry_mark{
    "\xff\xff\xff\xff"
    "bwrg",
    8};
constexpr char saved_registry_mark = static_cast<char>(0xfc);

class registry_machine final : public consensus::state_machine_decorator {
 public:
  registry_machine(std::unique_ptr<state_machine> service, std::function<void(const node_registry&)> publish)
      : state_machine_decorator{std::move(service), registry_mark, saved_registry_mark},
        publish_{std::move(publish)} {}

 private:
  bytes apply_own(std::string_view command) override try {
    const auto request = nlohmann::json::parse(command);
    if (request.contains("found")) registry_.found(request.at("found").get<node_registry>());
    const auto verdict = request.contains("command")
                             ? registry_.apply(request.at("command").get<enrolment::command>())
                             : enrolment::verdict{};
    publish_(registry_);
    return reply_with(verdict);
  } catch (const nlohmann::json::exception&) {
    return reply_with({enrolment::refusal::malformed});
  }

  [[nodiscard]] bytes query_own(std::string_view /*question*/) const override { return reply_with({}); }

  [[nodiscard]] std::optional<bytes> save_own() const override {
    return registry_.revision == 0 ? std::nullopt : std::optional{nlohmann::json(registry_).dump()};
  }

  [[nodiscard]] std::function<void()> read_own(std::optional<std::string_view> saved) override try {
    node_registry restored;
    if (saved) nlohmann::json::parse(*saved).get_to(restored);
    return [this, restored] {
      registry_ = restored;
      publish_(registry_);
    };
  } catch (const nlohmann::json::exception&) {
    return nullptr;
  }

  [[nodiscard]] bytes reply_with(enrolment::verdict verdict) const {
    return nlohmann::json{{"verdict", verdict}, {"known", registry_}}.dump();
  }

  const std::function<void(const node_registry&)> publish_;
  node_registry registry_;
};

}  // namespace

std::unique_ptr<consensus::state_machine> with_registry(std::unique_ptr<consensus::state_machine> service,
                                                        std::function<void(const node_registry&)> publish) {
  return std::make_unique<registry_machine>(std::move(service), std::move(publish));
}

std::string registry_request(const nlohmann::json& request) {
  return std::string{registry_mark} + request.dump();
}

}  // namespace bulwark::node
