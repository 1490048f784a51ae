// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/core/membership_codec.hpp"

#include "life_codec.hpp"

namespace bulwark {

namespace {

constexpr std::uint8_t membership_command_version = 1;

/// On the wire, and in the log: never to be renumbered.
enum class command_number : std::uint8_t {
  join = 1,
  ready = 2,
  accuse = 3,
  withdraw = 4,
  refute = 5,
  drain = 6,
  leave = 7,
  remove = 8,
  set_rules = 9,
};

struct command_writer {
  std::string& out;

  wire_writer begin(command_number kind) const {
    wire_writer writer{out};
    writer.write(membership_command_version, static_cast<std::uint8_t>(kind));
    return writer;
  }

  void operator()(const members::join& what) const {
    auto writer = begin(command_number::join);
    writer.write(what.life, what.address, static_cast<std::uint32_t>(what.roles.size()));
    for (const auto& role : what.roles) writer.write(role);
  }
  void operator()(const members::ready& what) const { begin(command_number::ready).write(what.life); }
  void operator()(const members::accuse& what) const {
    begin(command_number::accuse).write(what.observer, what.subject, what.round);
  }
  void operator()(const members::withdraw& what) const {
    begin(command_number::withdraw).write(what.observer, what.subject);
  }
  void operator()(const members::refute& what) const {
    begin(command_number::refute).write(what.life, what.round);
  }
  void operator()(const members::drain& what) const { begin(command_number::drain).write(what.life); }
  void operator()(const members::leave& what) const { begin(command_number::leave).write(what.life); }
  void operator()(const members::remove& what) const { begin(command_number::remove).write(what.node); }
  void operator()(const members::set_rules& what) const {
    const auto& rules = what.rules;
    begin(command_number::set_rules)
        .write(rules.observers, rules.threshold, rules.refutations_max, rules.members_max);
  }
};

members::join take_join(wire_reader& in) {
  members::join what{take_life(in), in.take<std::string>(), {}};
  for (auto count = in.take_count(sizeof(std::uint32_t)); count > 0; --count)
    what.roles.push_back(in.take<std::string>());
  return what;
}

members::accuse take_accuse(wire_reader& in) {
  const auto observer = take_life(in);
  const auto subject = take_life(in);
  return {observer, subject, in.take<std::uint32_t>()};
}

members::withdraw take_withdraw(wire_reader& in) {
  const auto observer = take_life(in);
  return {observer, take_life(in)};
}

members::refute take_refute(wire_reader& in) {
  const auto life = take_life(in);
  return {life, in.take<std::uint32_t>()};
}

members::set_rules take_rules(wire_reader& in) {
  membership_rules rules;
  rules.observers = in.take<std::uint32_t>();
  rules.threshold = in.take<std::uint32_t>();
  rules.refutations_max = in.take<std::uint32_t>();
  rules.members_max = in.take<std::uint32_t>();
  return {rules};
}

}  // namespace

std::string encode(const members::command& what) {
  std::string out;
  std::visit(command_writer{out}, what);
  return out;
}

std::optional<members::command> decode_membership_command(std::string_view bytes) {
  wire_reader in{bytes};
  if (in.take<std::uint8_t>() != membership_command_version) return std::nullopt;
  std::optional<members::command> what;
  switch (command_number{in.take<std::uint8_t>()}) {
    case command_number::join: what = take_join(in); break;
    case command_number::ready: what = members::ready{take_life(in)}; break;
    case command_number::accuse: what = take_accuse(in); break;
    case command_number::withdraw: what = take_withdraw(in); break;
    case command_number::refute: what = take_refute(in); break;
    case command_number::drain: what = members::drain{take_life(in)}; break;
    case command_number::leave: what = members::leave{take_life(in)}; break;
    case command_number::remove: what = members::remove{in.take<std::uint32_t>()}; break;
    case command_number::set_rules: what = take_rules(in); break;
    default: break;
  }
  return in.complete() ? what : std::nullopt;
}

}  // namespace bulwark
