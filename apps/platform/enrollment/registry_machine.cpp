// SPDX-License-Identifier: BSD-3-Clause
#include "registry_machine.hpp"

#include <utility>

#include "bulwark/consensus/core/state_machine_decorator.hpp"

namespace bulwark::node {

namespace {

using consensus::bytes;
using enrolment::node_registry;

constexpr std::string_view register_mark{
    "\xff\xff\xff\xff"
    "bwrg",
    8};
constexpr char saved_register_mark = static_cast<char>(0xfc);

class register_machine final : public consensus::state_machine_decorator {
 public:
  register_machine(std::unique_ptr<state_machine> service, std::function<void(const node_registry&)> publish)
      : state_machine_decorator{std::move(service), register_mark, saved_register_mark},
        publish_{std::move(publish)} {}

 private:
  bytes apply_own(std::string_view command) override try {
    const auto what = nlohmann::json::parse(command);
    if (what.contains("found")) known_.found(what.at("found").get<node_registry>());
    const auto made = what.contains("command") ? known_.apply(what.at("command").get<enrolment::command>())
                                               : enrolment::verdict{};
    publish_(known_);
    return reply_with(made);
  } catch (const nlohmann::json::exception&) {
    return reply_with({enrolment::refusal::malformed});
  }

  [[nodiscard]] bytes query_own(std::string_view /*question*/) const override { return reply_with({}); }

  [[nodiscard]] std::optional<bytes> save_own() const override {
    return known_.revision == 0 ? std::nullopt : std::optional{nlohmann::json(known_).dump()};
  }

  [[nodiscard]] std::function<void()> read_own(std::optional<std::string_view> saved) override try {
    node_registry read;
    if (saved) nlohmann::json::parse(*saved).get_to(read);
    return [this, read] { publish_(known_ = read); };
  } catch (const nlohmann::json::exception&) {
    return nullptr;
  }

  [[nodiscard]] bytes reply_with(enrolment::verdict made) const {
    return nlohmann::json{{"verdict", made}, {"known", known_}}.dump();
  }

  const std::function<void(const node_registry&)> publish_;
  node_registry known_;
};

}  // namespace

std::unique_ptr<consensus::state_machine> with_registry(std::unique_ptr<consensus::state_machine> service,
                                                        std::function<void(const node_registry&)> publish) {
  return std::make_unique<register_machine>(std::move(service), std::move(publish));
}

std::string register_request(const nlohmann::json& what) { return std::string{register_mark} + what.dump(); }

}  // namespace bulwark::node
