// SPDX-License-Identifier: BSD-3-Clause
#include "element_sequence.hpp"

#include <utility>
#include <vector>

#include "bulwark/kv/core/prefetch.hpp"

namespace bulwark::kv {

/// All leaves have the same depth, and no node is empty.
struct sequence_node {
  /// The copies of a child's figures save a cache miss for each child that a search passes.
  struct child {
    std::shared_ptr<sequence_node> node;
    std::size_t count = 0;
    std::uint64_t head = 0;  ///< The first eight bytes of its first element.
  };

  std::size_t count = 0;
  std::size_t bytes = 0;
  std::vector<char> packed;  ///< Only a leaf has elements.
  std::vector<child> children;

  [[nodiscard]] bool is_leaf() const { return children.empty(); }
  [[nodiscard]] std::string_view block() const { return {packed.data(), packed.size()}; }
};

namespace {

using node_pointer = std::shared_ptr<sequence_node>;

constexpr std::size_t leaf_bytes_max = 2048;
constexpr std::size_t leaf_elements_max = 128;
constexpr std::size_t children_max = 32;

auto iterator_at(auto& items, std::size_t index) {
  return items.begin() + static_cast<std::ptrdiff_t>(index);
}

sequence_node& unshared(node_pointer& node) {
  if (node.use_count() > 1) node = std::make_shared<sequence_node>(*node);
  return *node;
}

std::string_view first_element(const sequence_node& node) {
  if (!node.is_leaf()) return first_element(*node.children.front().node);
  auto block = node.block();
  return take_packed(block);
}

void refresh(sequence_node::child& child) {
  const auto& node = *child.node;
  child.count = node.count;
  child.head = node.is_leaf() ? from_big_endian(first_element(node)) : node.children.front().head;
}

sequence_node::child as_child(node_pointer node) {
  sequence_node::child child{std::move(node)};
  refresh(child);
  return child;
}

void recount(sequence_node& node) {
  node.count = node.bytes = 0;
  for (auto block = node.block(); !block.empty(); ++node.count) node.bytes += take_packed(block).size();
  for (const auto& child : node.children) {
    node.count += child.count;
    node.bytes += child.node->bytes;
  }
}

std::size_t offset_in(const sequence_node& leaf, std::size_t rank) {
  if (rank >= leaf.count) return leaf.packed.size();
  auto block = leaf.block();
  for (; rank > 0; --rank) take_packed(block);
  return leaf.packed.size() - block.size();
}

/// Returns the index of the child that holds the rank, or of the last child, and makes the rank relative to
/// it.
std::size_t child_holding(const sequence_node& node, std::size_t& rank) {
  std::size_t index = 0;
  while (index + 1 < node.children.size() && rank >= node.children[index].count)
    rank -= node.children[index++].count;
  return index;
}

bool has_room(const sequence_node& leaf, std::string_view element) {
  return leaf.count == 0 ||
         (leaf.count < leaf_elements_max && leaf.packed.size() + element.size() < leaf_bytes_max);
}

void add_to_leaf(sequence_node& leaf, std::size_t rank, std::string_view element) {
  const auto prefix = length_prefix(element.size());
  const auto added = prefix.size() + element.size();
  const auto offset = offset_in(leaf, rank);
  // Doubling the capacity would waste a third of all memory.
  if (leaf.packed.size() + added > leaf.packed.capacity())
    leaf.packed.reserve(leaf.packed.size() * 9 / 8 + added);
  const auto gap = leaf.packed.insert(iterator_at(leaf.packed, offset), added, '\0');
  std::copy(element.begin(), element.end(), std::copy(prefix.begin(), prefix.end(), gap));
  ++leaf.count;
  leaf.bytes += element.size();
}

/// Moves the elements or children from `index` on to a new node.
node_pointer split_off(sequence_node& node, std::size_t index) {
  auto sibling = std::make_shared<sequence_node>();
  if (index == 0) {
    std::swap(node, *sibling);
    return sibling;
  }
  if (node.is_leaf()) {
    const auto offset = offset_in(node, index);
    sibling->packed.assign(iterator_at(node.packed, offset), node.packed.end());
    node.packed.resize(offset);
    node.packed.shrink_to_fit();
  } else {
    sibling->children.assign(iterator_at(node.children, index), node.children.end());
    node.children.resize(index);
    node.children.shrink_to_fit();
  }
  recount(*sibling);
  node.count -= sibling->count;
  node.bytes -= sibling->bytes;
  return sibling;
}

/// A full leaf is split where the element goes, so a queue consists of full leaves.
node_pointer insert_into_leaf(sequence_node& leaf, std::size_t rank, std::string_view element) {
  auto sibling = has_room(leaf, element) ? nullptr : split_off(leaf, rank);
  if (sibling && sibling->packed.size() < leaf.packed.size())
    add_to_leaf(*sibling, 0, element);
  else
    add_to_leaf(leaf, rank, element);
  return sibling;
}

/// Returns the new right sibling if the node was split.
node_pointer insert_below(sequence_node& node, std::size_t rank, std::string_view element) {
  if (node.is_leaf()) return insert_into_leaf(node, rank, element);
  auto index = child_holding(node, rank);
  // Otherwise ascending insertions in front of a full leaf would each get a leaf of their own.
  if (rank == 0 && index > 0 && has_room(*node.children[index - 1].node, element))
    rank = node.children[--index].count;
  auto sibling = insert_below(unshared(node.children[index].node), rank, element);
  refresh(node.children[index]);
  ++node.count;
  node.bytes += element.size();
  if (sibling) node.children.insert(iterator_at(node.children, index + 1), as_child(std::move(sibling)));
  return node.children.size() > children_max ? split_off(node, children_max / 2) : nullptr;
}

/// @pre The element has the size of the one that it replaces.
void overwrite_below(sequence_node& node, std::size_t rank, std::string_view element) {
  if (node.is_leaf()) {
    element.copy(node.packed.data() + offset_in(node, rank + 1) - element.size(), element.size());
    return;
  }
  auto& child = node.children[child_holding(node, rank)];
  overwrite_below(unshared(child.node), rank, element);
  refresh(child);
}

void erase_from_leaf(sequence_node& leaf, rank_range range) {
  const auto offset = offset_in(leaf, range.begin);
  auto rest = leaf.block().substr(offset);
  for (auto left = range.size(); left > 0; --left) leaf.bytes -= take_packed(rest).size();
  leaf.count -= range.size();
  leaf.packed.erase(iterator_at(leaf.packed, offset),
                    iterator_at(leaf.packed, leaf.packed.size() - rest.size()));
  if (2 * leaf.packed.size() < leaf.packed.capacity()) leaf.packed.shrink_to_fit();
}

/// Merges a child into its predecessor if together they fill at most half a node.
void merge_if_small(sequence_node& parent, std::size_t index) {
  if (index == 0 || index >= parent.children.size()) return;
  auto& previous = parent.children[index - 1];
  const auto& right = *parent.children[index].node;
  if ((right.is_leaf() && previous.count + right.count > leaf_elements_max / 2) ||
      previous.node->packed.size() + right.packed.size() > leaf_bytes_max / 2 ||
      previous.node->children.size() + right.children.size() > children_max / 2)
    return;
  auto& left = unshared(previous.node);
  left.packed.insert(left.packed.end(), right.packed.begin(), right.packed.end());
  left.children.insert(left.children.end(), right.children.begin(), right.children.end());
  left.count += right.count;
  left.bytes += right.bytes;
  refresh(previous);
  parent.children.erase(iterator_at(parent.children, index));
}

/// @pre The range is within the node, and leaves at least one element.
void erase_below(sequence_node& node, rank_range range) {
  if (node.is_leaf()) return erase_from_leaf(node, range);
  auto rank = range.begin;
  const auto first = child_holding(node, rank);
  node.count -= range.size();
  for (auto index = first, left = range.size(); left > 0; rank = 0) {
    auto& child = node.children[index];
    const auto part = rank_range{rank, child.count}.take(left);
    left -= part.size();
    node.bytes -= child.node->bytes;
    if (part.size() == child.count) {
      node.children.erase(iterator_at(node.children, index));
      continue;
    }
    erase_below(unshared(child.node), part);
    refresh(child);
    node.bytes += child.node->bytes;
    ++index;
  }
  merge_if_small(node, first + 1);
  merge_if_small(node, first);
}

}  // namespace

std::size_t element_sequence::size() const { return root_ ? root_->count : 0; }

std::size_t element_sequence::bytes() const { return root_ ? root_->bytes : 0; }

std::string_view element_sequence::block_from(std::size_t rank) const {
  if (rank >= size()) return {};
  const auto* node = root_.get();
  while (!node->is_leaf()) node = node->children[child_holding(*node, rank)].node.get();
  return node->block().substr(offset_in(*node, rank));
}

std::string_view element_sequence::at(std::size_t rank) const {
  auto block = block_from(rank);
  return take_packed(block);
}

void element_sequence::insert(std::size_t rank, std::string_view element) {
  if (!root_) root_ = std::make_shared<sequence_node>();
  auto sibling = insert_below(unshared(root_), rank, element);
  if (!sibling) return;
  auto left = std::exchange(root_, std::make_shared<sequence_node>());
  root_->children = {as_child(std::move(left)), as_child(std::move(sibling))};
  recount(*root_);
}

void element_sequence::replace(std::size_t rank, std::string_view element) {
  const auto old = at(rank);
  if (old == element) return;
  if (old.size() == element.size()) return overwrite_below(unshared(root_), rank, element);
  erase_at(rank);
  insert(rank, element);
}

void element_sequence::erase(rank_range range) {
  range.end = std::min(range.end, size());
  if (range.size() == 0) return;
  if (range.size() == size()) return root_.reset();
  erase_below(unshared(root_), range);
  while (root_->children.size() == 1) root_ = node_pointer{root_->children.front().node};
}

std::size_t element_sequence::lower_bound(std::string_view bound) const {
  if (!root_) return 0;
  const auto starts_before = [bound, head = from_big_endian(bound)](const sequence_node::child& child) {
    return child.head == head ? first_element(*child.node) < bound : child.head < head;
  };
  std::size_t rank = 0;
  const auto* node = root_.get();
  while (!node->is_leaf()) {
    const auto chosen =
        std::partition_point(node->children.begin() + 1, node->children.end(), starts_before) - 1;
    for (auto child = node->children.begin(); child != chosen; ++child) rank += child->count;
    node = chosen->node.get();
  }
  prefetch_lines(node->block(), leaf_bytes_max / 64);
  for (auto block = node->block(); !block.empty() && take_packed(block) < bound;) ++rank;
  return rank;
}

rank_range element_sequence::with_prefix(std::string_view prefix) const {
  std::string successor{prefix};
  while (successor.ends_with('\xff')) successor.pop_back();
  if (successor.empty()) return {lower_bound(prefix), size()};
  successor.back() = static_cast<char>(successor.back() + 1);
  return {lower_bound(prefix), lower_bound(successor)};
}

std::optional<std::string_view> element_sequence::find(std::string_view key) const {
  const auto element = at(lower_bound(key));
  if (!element.starts_with(key)) return std::nullopt;
  return element.substr(key.size());
}

bool element_sequence::put(std::string_view key, std::string_view value) {
  const auto rank = lower_bound(key);
  const auto old = at(rank);
  const bool is_new = !old.starts_with(key);
  if (is_new)
    insert(rank, std::string{key}.append(value));
  else if (old.substr(key.size()) != value)
    replace(rank, std::string{key}.append(value));
  return is_new;
}

bool element_sequence::remove(std::string_view key) {
  const auto rank = lower_bound(key);
  if (!at(rank).starts_with(key)) return false;
  erase_at(rank);
  return true;
}

}  // namespace bulwark::kv
