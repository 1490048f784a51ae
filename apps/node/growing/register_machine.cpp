// SPDX-License-Identifier: BSD-3-Clause
#include "register_machine.hpp"

#include <utility>

#include "bulwark/consensus/core/saved_header.hpp"

namespace bulwark::node {

namespace {

using consensus::bytes;
using enrolment::node_register;

constexpr std::string_view register_mark{
    "\xff\xff\xff\xff"
    "bwrg",
    8};
constexpr char saved_register_mark = static_cast<char>(0xfc);

bool read_register(std::optional<std::string_view> saved, node_register& into) try {
  if (saved) nlohmann::json::parse(*saved).get_to(into);
  return true;
} catch (const nlohmann::json::exception&) {
  return false;
}

class register_machine final : public consensus::state_machine {
 public:
  register_machine(std::unique_ptr<state_machine> service, std::function<void(const node_register&)> publish)
      : service_{std::move(service)}, publish_{std::move(publish)} {}

  bytes apply(const bytes& command) override try {
    if (!command.starts_with(register_mark)) return service_->apply(command);
    const auto what = nlohmann::json::parse(command.substr(register_mark.size()));
    if (what.contains("found")) known_.found(what.at("found").get<node_register>());
    const auto made = what.contains("command") ? known_.apply(what.at("command").get<enrolment::command>())
                                               : enrolment::verdict{};
    publish_(known_);
    return reply_with(made);
  } catch (const nlohmann::json::exception&) {
    return reply_with({enrolment::refusal::malformed});
  }

  void stamp(bytes& command) override { service_->stamp(command); }

  [[nodiscard]] bool may_take_long(std::string_view payload) const override {
    return !payload.starts_with(register_mark) && service_->may_take_long(payload);
  }

  [[nodiscard]] bytes query(const bytes& question) const override {
    return question.starts_with(register_mark) ? reply_with({}) : service_->query(question);
  }

  [[nodiscard]] std::optional<bytes> save() const override {
    const auto rest = service_->save();
    return rest ? std::optional{header() + *rest} : rest;
  }
  [[nodiscard]] std::unique_ptr<consensus::state_cursor> begin_save() override {
    return save_behind(header(), service_->begin_save());
  }
  [[nodiscard]] std::unique_ptr<consensus::state_cursor> begin_backup() override {
    return service_->begin_backup();
  }

  [[nodiscard]] bool restore(std::string_view saved) override {
    node_register read;
    const auto parts = consensus::split_header(saved_register_mark, saved);
    if (!parts || !read_register(parts->own, read) || !service_->restore(parts->rest)) return false;
    publish_(known_ = std::move(read));
    return true;
  }

  [[nodiscard]] std::unique_ptr<consensus::state_restorer> begin_restore() override {
    const auto read = std::make_shared<node_register>();
    return restore_behind(
        saved_register_mark, service_->begin_restore(),
        [read](std::optional<std::string_view> saved) { return read_register(saved, *read); },
        [this, read] { publish_(known_ = std::move(*read)); });
  }

 private:
  [[nodiscard]] bytes reply_with(enrolment::verdict made) const {
    return nlohmann::json{{"verdict", made}, {"known", known_}}.dump();
  }
  [[nodiscard]] bytes header() const {
    return known_.revision == 0 ? bytes{}
                                : consensus::saved_header(saved_register_mark, nlohmann::json(known_).dump());
  }

  const std::unique_ptr<state_machine> service_;
  const std::function<void(const node_register&)> publish_;
  node_register known_;
};

}  // namespace

std::unique_ptr<consensus::state_machine> with_register(std::unique_ptr<consensus::state_machine> service,
                                                        std::function<void(const node_register&)> publish) {
  return std::make_unique<register_machine>(std::move(service), std::move(publish));
}

std::string register_request(const nlohmann::json& what) { return std::string{register_mark} + what.dump(); }

}  // namespace bulwark::node
