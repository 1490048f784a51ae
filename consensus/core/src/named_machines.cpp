// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/named_machines.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/consensus/core/saved_header.hpp"
#include "bulwark/consensus/core/wire.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::string_view address_mark{
    "\xff\xff\xff\xff"
    "bwnm",
    8};
constexpr char saved_mark = static_cast<char>(0xfd);

struct addressed {
  std::string_view name;
  std::string_view payload;
};

/// None if it is addressed to no name.
std::optional<addressed> address_of(std::string_view request) {
  if (!request.starts_with(address_mark)) return std::nullopt;
  wire_reader in{request.substr(address_mark.size())};
  addressed found;
  // What is marked and cut off is for a machine that nobody has.
  if (in.get_bytes(found.name)) found.payload = request.substr(request.size() - in.left());
  return found;
}

}  // namespace

bytes addressed_to(std::string_view name, std::string_view payload) {
  bytes request{address_mark};
  wire_writer{request}.put_bytes(name);
  return request += payload;
}

named_machines::named_machines(std::unique_ptr<state_machine> unnamed, std::map<std::string, factory> named,
                               observer told, std::uint64_t saved_bytes_max)
    : unnamed_{std::move(unnamed)},
      factories_{std::move(named)},
      observer_{std::move(told)},
      saved_bytes_max_{saved_bytes_max},
      named_{fresh()} {}

named_machines::contents named_machines::fresh() const {
  contents made;
  for (const auto& [name, make] : factories_) made.known.emplace(name, make());
  return made;
}

bytes named_machines::apply(const bytes& command) {
  const auto to = address_of(command);
  if (!to) return unnamed_->apply(command);
  const auto found = named_.known.find(std::string{to->name});
  if (found != named_.known.end()) return found->second->apply(bytes{to->payload});
  skipped_ = true;
  if (observer_.unknown && told_.emplace(to->name).second) observer_.unknown(std::string{to->name});
  return {};
}

bytes named_machines::query(const bytes& question) const {
  const auto to = address_of(question);
  if (!to) return unnamed_->query(question);
  const auto found = named_.known.find(std::string{to->name});
  return found == named_.known.end() ? bytes{} : found->second->query(bytes{to->payload});
}

bool named_machines::may_take_long(std::string_view payload) const {
  const auto to = address_of(payload);
  if (!to) return unnamed_->may_take_long(payload);
  const auto found = named_.known.find(std::string{to->name});
  return found != named_.known.end() && found->second->may_take_long(to->payload);
}

bool named_machines::understands() const {
  return unnamed_->understands() &&
         std::ranges::all_of(named_.known, [](const auto& one) { return one.second->understands(); });
}

// -- saved and restored -----------------------------------------------------------------------------------

std::optional<bytes> named_machines::save_named() const {
  if (skipped_) return std::nullopt;
  auto states = named_.unknown;
  for (const auto& [name, machine] : named_.known) {
    auto state = machine->save();
    if (!state) return std::nullopt;
    states.insert_or_assign(name, *std::move(state));
  }
  if (states.empty()) return bytes{};
  constexpr std::uint64_t lengths = 2 * sizeof(std::uint32_t);
  std::uint64_t size = 0;
  for (const auto& [name, state] : states) size += lengths + name.size() + state.size();
  if (size > saved_bytes_max_) {
    if (observer_.too_large) observer_.too_large(size, saved_bytes_max_);
    return std::nullopt;
  }
  bytes all;
  wire_writer out{all};
  for (const auto& [name, state] : states) {
    out.put_bytes(name);
    out.put_bytes(state);
  }
  return saved_header(saved_mark, all);
}

std::optional<named_machines::contents> named_machines::read_named(std::string_view saved) const {
  auto read = fresh();
  wire_reader in{saved};
  while (in.left() > 0) {
    std::string_view name, state;
    if (!in.get_bytes(name) || !in.get_bytes(state)) return std::nullopt;
    const auto machine = read.known.find(std::string{name});
    if (machine == read.known.end())
      read.unknown.insert_or_assign(std::string{name}, bytes{state});
    else if (const auto restorer = machine->second->begin_restore();
             !restorer->take(state) || !restorer->finish())
      return std::nullopt;
  }
  return read;
}

std::optional<bytes> named_machines::save() const {
  auto named = save_named();
  auto rest = named ? unnamed_->save() : std::nullopt;
  if (!rest) return std::nullopt;
  return *std::move(named) + *rest;
}

bool named_machines::restore(std::string_view saved) {
  const auto parts = split_header(saved_mark, saved);
  if (!parts) return false;
  auto named = read_named(parts->own.value_or(std::string_view{}));
  if (!named || !unnamed_->restore(parts->rest)) return false;
  named_ = *std::move(named);
  skipped_ = false;
  return true;
}

std::unique_ptr<state_cursor> named_machines::begin_save() {
  auto named = save_named();
  return named ? save_behind(*std::move(named), unnamed_->begin_save()) : nullptr;
}

std::unique_ptr<state_cursor> named_machines::begin_backup() {
  auto named = save_named();
  return named ? save_behind(*std::move(named), unnamed_->begin_backup()) : nullptr;
}

std::unique_ptr<state_restorer> named_machines::begin_restore() {
  const auto read = std::make_shared<std::optional<contents>>();
  return restore_behind(
      saved_mark, unnamed_->begin_restore(),
      [this, read](std::optional<std::string_view> saved) {
        *read = read_named(saved.value_or(std::string_view{}));
        return read->has_value();
      },
      [this, read] {
        named_ = *std::move(*read);
        skipped_ = false;
      });
}

}  // namespace bulwark::consensus
