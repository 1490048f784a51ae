// SPDX-License-Identifier: BSD-3-Clause
#include "collection_rules.hpp"

#include <algorithm>

namespace bulwark::consensus::keys {

namespace {

/// A retention erases elements in batches, so that an append needs no read.
constexpr std::int64_t upkeep_delay_ms = 1000, upkeep_delay_max_ms = 60'000;
constexpr std::size_t size_lookups_max = 256, content_type_bytes_max = 255;
constexpr std::uint64_t aged_elements_per_read = 256, direct_erasures_max = 256;
constexpr std::ptrdiff_t retired_collections_max = 512;
/// A chunk is stored as an opaque value.
constexpr std::string_view chunk_form = "x";

void schedule_upkeep(collection& header, std::int64_t due_ms) {
  if (header.upkeep_ms == 0 || due_ms < header.upkeep_ms)
    header.upkeep_ms = std::max<std::int64_t>(due_ms, 1);
}

/// The upkeep takes a read and a write for each header, so it could not keep up with many short collections.
void erase_if_short(key_extension& extension, collection& header) {
  const auto span = static_cast<std::uint64_t>(header.last) - static_cast<std::uint64_t>(header.first);
  if (header.count == 0 || span >= direct_erasures_max ||
      extension.writes.size() + span >= direct_erasures_max)
    return;
  for (std::int64_t offset = 0; offset <= static_cast<std::int64_t>(span); ++offset)
    extension.writes.push_back({header.generation, header.first + offset});
  header.count = header.bytes = 0;
}

void retire_if(key_extension& extension, std::int64_t now_ms, const auto& matches) {
  for (auto& header : extension.collections) {
    if (!matches(header)) continue;
    header.kind = collection_kind::retired;
    schedule_upkeep(header, now_ms);
    erase_if_short(extension, header);
  }
  std::erase_if(extension.collections, [](const collection& header) {
    return header.kind == collection_kind::retired && header.count == 0;
  });
}

auto is_named(collection_kind kind, std::string_view name) {
  return [=](const collection& header) { return header.kind == kind && header.name == name; };
}

collection* find_header(key_extension& extension, const auto& matches) {
  const auto found = std::ranges::find_if(extension.collections, matches);
  return found == extension.collections.end() ? nullptr : &*found;
}

std::string check_collection_count(const key_extension& extension) {
  const auto count = std::ranges::count_if(extension.collections, [](const collection& header) {
    return header.kind != collection_kind::retired;
  });
  if (std::ssize(extension.collections) - count > retired_collections_max)
    return "it has more than 512 cleared collections and replaced files that are still being erased; try "
           "again later";
  if (static_cast<std::size_t>(count) <= key_collections_max) return {};
  return "it has " + std::to_string(count) + " collections, files and uploads; expected at most " +
         std::to_string(key_collections_max);
}

/// `replaced_bytes` is 0 if the position has no element.
void write_element(key_extension& extension, collection& header, element_write element,
                   std::uint64_t replaced_bytes) {
  const bool erases = element.value.form.empty();
  if (erases && replaced_bytes == 0) return;
  if (replaced_bytes != 0) --header.count;
  header.bytes -= replaced_bytes;
  if (!erases) {
    header.first = header.count++ == 0 ? element.position : std::min(header.first, element.position);
    header.last = std::max(header.last, element.position);
    header.bytes += element.size();
  }
  extension.writes.push_back(std::move(element));
}

void apply_edit(key_extension& extension, collection_edit& edit, const element_sizes& sizes,
                const collection_clock& clock) {
  if (edit.is_cleared) retire_if(extension, clock.now_ms, is_named(edit.kind, edit.name));
  auto* header = find_header(extension, is_named(edit.kind, edit.name));
  const auto puts = [](const auto& element) { return !element.second.form.empty(); };
  if (!header && edit.last == 0 && std::ranges::none_of(edit.elements, puts)) return;
  if (!header)
    header = &extension.collections.emplace_back(collection{edit.kind, edit.name, clock.next_generation()});

  for (auto& [position, value] : edit.elements) {
    const auto known = sizes.find({header->generation, position});
    const auto stored_ms = edit.stored_ms.contains(position) ? edit.stored_ms.at(position) : clock.now_ms;
    write_element(extension, *header, {header->generation, position, std::move(value), stored_ms},
                  known == sizes.end() ? 0 : known->second);
  }
  header->last = std::max(header->last, edit.last);
  if (edit.retention && *edit.retention != std::pair{header->count_max, header->age_max_ms}) {
    std::tie(header->count_max, header->age_max_ms) = *edit.retention;
    if (header->count > edit.elements.size()) schedule_upkeep(*header, clock.now_ms + upkeep_delay_ms);
  }
  if (header->count_max != 0 && header->count > header->count_max)
    schedule_upkeep(*header, clock.now_ms + upkeep_delay_ms);
  if (header->age_max_ms != 0 && header->count != 0)
    schedule_upkeep(*header, clock.now_ms + (edit.stored_ms.empty() ? header->age_max_ms : upkeep_delay_ms));
}

std::string check_file_step(const key_data::file_step& step) {
  if (auto problem = check_collection_name(step.name); !problem.empty()) return problem;
  if (step.content_type.size() > content_type_bytes_max) return "the content type is longer than 255 bytes";
  if (step.bytes.size() > file_chunk_bytes || step.chunks_before < 0 ||
      (step.action == key_data::file_action::append && step.bytes.size() != file_chunk_bytes))
    return "a chunk of the file has the wrong size";
  if (static_cast<std::uint64_t>(step.chunks_before) >
      (file_bytes_max - step.bytes.size()) / file_chunk_bytes)
    return "the file is larger than 64 MiB";
  return {};
}

std::string add_chunk(key_extension& extension, const key_data::file_step& step,
                      const collection_clock& clock) {
  auto* header = find_header(extension, [&](const collection& other) {
    return other.upload == step.upload && other.name == step.name && other.kind != collection_kind::retired;
  });
  if (header && (header->kind == collection_kind::file || header->last > step.chunks_before)) return {};
  if (step.chunks_before != (header ? header->last : 0))
    return "the upload was removed, because it paused for 10 minutes or its key was erased";
  if (!header)
    header = &extension.collections.emplace_back(collection{.kind = collection_kind::upload,
                                                            .name = step.name,
                                                            .generation = clock.next_generation(),
                                                            .upload = step.upload});
  if (!step.bytes.empty())
    write_element(extension, *header,
                  {header->generation, header->last + 1, {std::string{chunk_form}, step.bytes}, clock.now_ms},
                  0);
  header->upkeep_ms = clock.now_ms + upload_silence_max_ms;
  if (step.action == key_data::file_action::finish) {
    header->kind = collection_kind::file;
    header->content_type = step.content_type;
    header->stored_ms = step.stored_ms != 0 ? step.stored_ms : clock.now_ms;
    header->upkeep_ms = 0;
    retire_if(extension, clock.now_ms, [&](const collection& other) {
      return is_named(collection_kind::file, step.name)(other) && other.upload != step.upload;
    });
  }
  return check_collection_count(extension);
}

/// Returns when the first element that stays will be too old, but not so soon that each goes by itself.
std::int64_t next_expiry_ms(const collection& header, const key_data::found_element& first,
                            std::int64_t now_ms) {
  constexpr std::int64_t batches_per_age = 64;
  if (header.age_max_ms == 0) return 0;
  return std::max(
      first.stored_ms + header.age_max_ms,
      now_ms + std::clamp(header.age_max_ms / batches_per_age, upkeep_delay_ms, upkeep_delay_max_ms));
}

}  // namespace

const collection* find_collection(const kept_key& stored, collection_kind kind, std::string_view name) {
  const auto& headers = stored.extension().collections;
  const auto found = std::ranges::find_if(headers, is_named(kind, name));
  return found == headers.end() ? nullptr : &*found;
}

std::string check_collection_name(std::string_view name) {
  if (!name.empty() && name.size() <= key_bytes_max) return {};
  return "the name of a collection or file has " + std::to_string(name.size()) + " bytes; expected 1 to 255";
}

std::uint64_t size_of_file(const collection& file) {
  return file.bytes - file.count * (element_overhead_bytes + chunk_form.size());
}

element_sizes sizes_of_writes(const kept_key& before) {
  element_sizes sizes;
  for (const auto& element : before.extension().writes)
    sizes[{element.generation, element.position}] = element.value.form.empty() ? 0 : element.size();
  return sizes;
}

std::optional<key_data::read_elements> next_size_query(const kept_key& before,
                                                       const std::vector<collection_edit>& edits,
                                                       const element_sizes& sizes) {
  for (const auto& edit : edits) {
    const auto* const header = find_collection(before, edit.kind, edit.name);
    if (!header || edit.is_cleared || header->count == 0) continue;
    std::vector<std::int64_t> positions;
    for (const auto& [position, value] : edit.elements)
      if (header->first <= position && position <= header->last && positions.size() < size_lookups_max &&
          !sizes.contains({header->generation, position}))
        positions.push_back(position);
    if (!positions.empty())
      return key_data::read_elements{.kind = edit.kind,
                                     .name = edit.name,
                                     .generation = header->generation,
                                     .positions = std::move(positions),
                                     .with_values = false};
  }
  return std::nullopt;
}

std::string apply_edits(kept_key& stored, std::vector<collection_edit> edits, const element_sizes& sizes,
                        const collection_clock& clock) {
  stored.change_extension([&](key_extension& extension) {
    for (auto& edit : edits) apply_edit(extension, edit, sizes, clock);
  });
  return check_collection_count(stored.extension());
}

std::string apply_file_step(kept_key& stored, const key_data::file_step& step,
                            const collection_clock& clock) {
  using key_data::file_action;
  auto problem = check_file_step(step);
  if (!problem.empty()) return problem;
  stored.change_extension([&](key_extension& extension) {
    if (step.action == file_action::erase) {
      retire_if(extension, clock.now_ms, is_named(collection_kind::file, step.name));
    } else if (step.action == file_action::abandon) {
      retire_if(extension, clock.now_ms, [&](const collection& header) {
        return header.kind == collection_kind::upload && header.upload == step.upload;
      });
    } else {
      problem = add_chunk(extension, step, clock);
    }
  });
  return problem;
}

void retire_all(kept_key& stored, std::int64_t now_ms) {
  if (stored.extension().collections.empty()) return;
  stored.change_extension([&](key_extension& extension) {
    retire_if(extension, now_ms, [](const collection&) { return true; });
  });
}

std::optional<key_data::read_elements> next_upkeep_query(const kept_key& stored, std::int64_t now_ms) {
  const collection* due = nullptr;
  for (const auto& header : stored.extension().collections)
    if (header.upkeep_ms != 0 && header.upkeep_ms <= now_ms && (!due || header.upkeep_ms < due->upkeep_ms))
      due = &header;
  if (!due) return std::nullopt;
  std::uint64_t count = key_data::page_size_max;
  if (due->kind == collection_kind::items) {
    const auto surplus = due->count_max == 0 ? 0 : due->count - std::min(due->count, due->count_max);
    count = std::min(count, surplus + (due->age_max_ms == 0 ? 1 : aged_elements_per_read));
  }
  return key_data::read_elements{.kind = due->kind,
                                 .name = due->name,
                                 .generation = due->generation,
                                 .count = static_cast<std::uint32_t>(count),
                                 .with_values = false};
}

void keep_up(kept_key& stored, const key_data::element_page& page, std::int64_t now_ms) {
  stored.change_extension([&](key_extension& extension) {
    auto& header = *std::ranges::find(extension.collections, page.collections.front());
    if (header.kind == collection_kind::upload) header.kind = collection_kind::retired;
    header.upkeep_ms = page.has_more ? now_ms : 0;
    for (const auto& element : page.elements) {
      header.first = element.position;
      if (header.kind == collection_kind::items &&
          (header.count_max == 0 || header.count <= header.count_max) &&
          (header.age_max_ms == 0 || element.stored_ms + header.age_max_ms > now_ms)) {
        header.upkeep_ms = next_expiry_ms(header, element, now_ms);
        break;
      }
      write_element(extension, header, {header.generation, element.position}, element.bytes);
    }
    retire_if(extension, now_ms, [](const collection&) { return false; });
  });
}

}  // namespace bulwark::consensus::keys
