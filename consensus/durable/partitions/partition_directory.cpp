// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/partition_directory.hpp"

#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/core/key_messages.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "partitions/partition_messages.hpp"

namespace bulwark::consensus::partitions {

std::string partition_name(std::uint32_t partition, shard_layout shards) {
  if (partition == root_index) return "root";
  return partition == shards.jobs() ? "jobs" : 'p' + std::to_string(shards.number_of(partition));
}

std::shared_ptr<partition_directory> partition_directory::of(const services& names) {
  return std::static_pointer_cast<partition_directory>(names.attachment(partition_endpoint));
}

void partition_directory::attach_to(const services& names, const std::shared_ptr<const member_board>& board) {
  board_ = board;
  endpoints_ = endpoints_of(names);
  names.attachment(partition_endpoint, shared_from_this());
}

void partition_directory::close() {
  bulwark::close(writer, caf::exit_reason::normal);
  for (std::uint32_t partition = 0; partition <= root_index; ++partition)
    for (const auto& [table, reference] : remove_local(partition))
      bulwark::close(reference, caf::exit_reason::normal);
}

std::shared_ptr<const placement::cluster_layout> partition_directory::layout() const {
  const std::lock_guard guard{mutex_};
  return layout_;
}

void partition_directory::note_shards(shard_layout seen) {
  for (auto known = shards(); known.count < seen.count && !shards_.compare_exchange_weak(known, seen);)
    continue;
}

void partition_directory::set_layout(const placement::cluster_layout& layout) {
  const std::lock_guard guard{mutex_};
  layout_ = std::make_shared<placement::cluster_layout>(layout);
  note_shards(layout.map.shards());
}

migration::shard_mask partition_directory::moved_shards(const std::string& table) const {
  if (count() == 0) return 0;
  const std::lock_guard guard{mutex_};
  if (layout_->migrated_tables.contains(table)) return migration::all_shards;
  return moved_.contains(table) ? moved_.at(table) : 0;
}

void partition_directory::note_moved(const std::string& table, migration::shard_mask shards) {
  const std::lock_guard guard{mutex_};
  moved_[table] |= shards;
}

splits::split_state partition_directory::splits_of(std::uint32_t group) const {
  const std::lock_guard guard{mutex_};
  return splits_.contains(group) ? splits_.at(group) : splits::split_state{};
}

void partition_directory::set_splits(std::uint32_t group, splits::split_state state) {
  const std::lock_guard guard{mutex_};
  splits_[group] = std::move(state);
}

std::shared_ptr<const placement::census> partition_directory::census() const {
  const std::lock_guard guard{mutex_};
  return census_;
}

void partition_directory::set_census(const placement::census& census) {
  // A replica starts only once its parent has given the shards away, so routing need not wait for the root.
  if (const auto known = shards(); known.count > 0)
    note_shards({known.first_count, std::min(census.highest_partition(), partitions_max)});
  for (std::uint32_t partition = 0; partition <= count(); ++partition)
    leaders_[partition] = census.leader_of(partition);
  auto copy = std::make_shared<const placement::census>(census);
  const std::lock_guard guard{mutex_};
  census_.swap(copy);
}

std::uint32_t partition_directory::count_led_by(std::uint32_t node) const {
  const auto known = shards();
  std::uint32_t led = 0;
  for (std::uint32_t partition = 0; partition <= known.count; ++partition)
    if (partition != known.jobs() && leader_of(partition) == node) ++led;
  return led;
}

bool partition_directory::has_lost(std::uint32_t node) const {
  const auto board = board_.lock();
  return (board && board->verdict(node).value_or(peer_state::up) != peer_state::up) ||
         is_link_silent(self_, node);
}

bool partition_directory::has_leader_lost(std::uint32_t partition, std::uint32_t node) const {
  const auto board = board_.lock();
  return board && (partition == root_index ? board->leads() : leads(partition)) && has_lost(node);
}

placement::move_watch partition_directory::moves() const {
  const std::lock_guard guard{mutex_};
  return moves_;
}

void partition_directory::observe_moves(instant now) {
  const std::lock_guard guard{mutex_};
  moves_.observe(layout_->map, *census_, now);
}

void partition_directory::add_local(std::uint32_t partition, local_actors actors) {
  const std::lock_guard guard{mutex_};
  local_[partition].merge(actors);
}

partition_directory::local_actors partition_directory::remove_local(std::uint32_t partition) {
  const std::lock_guard guard{mutex_};
  return std::exchange(local_[partition], {});
}

caf::actor partition_directory::find_local(std::uint32_t partition, const std::string& table) const {
  const std::lock_guard guard{mutex_};
  const auto actors = local_.find(partition);
  if (actors == local_.end() || !actors->second.contains(table)) return {};
  return actors->second.at(table);
}

void partition_directory::refuse(std::uint32_t partition, const letter& message) const {
  answer_letter(message, caf::make_message(caf::make_error(
                             service_error::not_handled,
                             "the partition " + name_of(partition) + " has no reachable leader")));
}

void partition_directory::send_local(std::uint32_t partition, const std::string& table,
                                     letter message) const {
  if (partition < root_index && message.content.match_elements<jobs::submit>())
    loads.count_request(partition);
  if (const auto receiver = find_local(partition, table)) return post_letter(receiver, std::move(message));
  refuse(partition, message);
}

caf::actor partition_directory::gate_to(std::uint32_t partition) const {
  const auto find_gate = [this](std::uint32_t node) {
    return is_link_silent(self_, node) ? caf::actor{} : endpoints_->find(node, partition_endpoint);
  };
  if (auto gate = find_gate(leader_of(partition))) return gate;
  const auto known = census();
  for (const auto node : known->nodes())
    if (const auto* replica = known->find(node, partition); replica && replica->leader != 0 && node != self_)
      if (auto gate = find_gate(node)) return gate;
  return {};
}

void partition_directory::send_to_leader(std::uint32_t partition, const std::string& table,
                                         letter message) const {
  if (partition == root_index || leads(partition)) return send_local(partition, table, std::move(message));
  const auto gate = gate_to(partition);
  if (!gate) return refuse(partition, message);
  if (message.content.match_elements<jobs::submit>() && !link_admits_request(self_, leader_of(partition)))
    return answer_letter(message, caf::make_message(shed_request("the link to the jobs' partition")));
  message.content = caf::make_message(partition_call{partition, table, std::move(message.content)});
  post_letter(gate, std::move(message));
}

caf::actor partition_directory::proxy_of(caf::actor_system& system, std::uint32_t partition,
                                         const std::string& table) const {
  return make_relay(system, [directory = shared_from_this(), partition, table](letter message) {
    directory->send_to_leader(partition, table, std::move(message));
  });
}

}  // namespace bulwark::consensus::partitions
