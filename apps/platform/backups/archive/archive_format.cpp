// SPDX-License-Identifier: BSD-3-Clause
#include "archive_format.hpp"

#include <algorithm>
#include <charconv>

#include "bulwark/actors/core/rfc3339.hpp"
#include "placement/shard_layout.hpp"

namespace bulwark::backups {

namespace {

/// The names then sort as the numbers do.
std::string padded(std::uint64_t value, std::size_t digits = 20) {
  const auto text = std::to_string(value);
  return std::string(digits - std::min(digits, text.size()), '0') + text;
}

/// Removes a number and the hyphen after it, if there is one.
bool take_number(std::string_view& text, std::uint64_t& value) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  if (text.starts_with('-')) text.remove_prefix(1);
  return error == std::errc{};
}

std::string group_folder(std::uint32_t group) {
  return (group == consensus::placement::root_index ? "root" : "group-" + std::to_string(group)) + '/';
}

template <class Manifest>
Manifest read_manifest(sealed_store& store, const std::string& name) try {
  return nlohmann::json::parse(store.get(name)).get<Manifest>();
} catch (const nlohmann::json::exception&) {
  throw archive_error{"the object " + name + " was written by a newer release"};
}

const restore_point& require_known_version(const restore_point& point) {
  if (point.version != archive_version) throw archive_error{"the archive was written by a newer release"};
  return point;
}

/// Returns nullopt if there is no head, or if a restore point can replace an unreadable one.
std::optional<archive_head> find_head(sealed_store& store) try {
  return read_head(store);
} catch (const bad_object& problem) {
  if (problem.cause == bad_object::fault::missing || !list_points(store.objects()).empty())
    return std::nullopt;
  if (problem.cause == bad_object::fault::other_key) throw;
  throw archive_error{
      "the location has a file named \"head\" that is not from an archive; choose another directory or "
      "prefix"};
}

}  // namespace

std::string point_name::text() const {
  auto time = cluster::time_text(time_ms);
  std::ranges::replace(time, ':', '_');  // Some file systems do not allow a colon.
  return points_folder + padded(sequence, 12) + '-' + time;
}

std::optional<point_name> point_name::parse(std::string_view object) {
  auto rest = object.substr(object.rfind('/') + 1);
  point_name name;
  if (!take_number(rest, name.sequence)) return std::nullopt;
  std::string time{rest};
  std::ranges::replace(time, '_', ':');
  const auto parsed = detail::parse_rfc3339(time);
  if (!parsed) return std::nullopt;
  name.time_ms = parsed->seconds.time_since_epoch().count() * 1000 + parsed->fraction.count() / 1'000'000;
  return name.text() == object ? std::optional{name} : std::nullopt;
}

void archive_head::add(const restore_point& point) {
  for (const auto& [group, position] : point.groups)
    if (!std::ranges::contains(bases, position.base.id, &base_adoption::id))
      bases.push_back({group, position.base.slot, position.base.id, point.name, point.uptime_ms});
  newest = point;
}

std::optional<numbered_object> numbered_object::parse(std::string_view object) {
  auto rest = object.substr(object.rfind('/') + 1);
  numbered_object numbers;
  if (rest.find_first_not_of("0123456789-") != std::string_view::npos || !take_number(rest, numbers.first) ||
      !take_number(rest, numbers.second) || !take_number(rest, numbers.third))
    return std::nullopt;
  return numbers;
}

std::string base_folder(std::uint32_t group) { return "bases/" + group_folder(group); }
std::string log_folder(std::uint32_t group) { return "log/" + group_folder(group); }

std::string base_part_name(std::uint32_t group, const base_image& base, std::uint64_t part) {
  return base_folder(group) + padded(base.slot) + '-' + padded(base.id) + '-' + padded(part, 8);
}

std::string log_piece_name(std::uint32_t group, std::uint64_t first, std::uint64_t last, std::uint64_t run) {
  return log_folder(group) + padded(first) + '-' + padded(last) + '-' + padded(run);
}

std::vector<needed_piece> cover_log(std::uint32_t group, const group_position& position,
                                    const std::vector<listed_object>& listing) {
  std::map<std::uint64_t, std::vector<numbered_object>> pieces_of_runs;
  for (const auto& object : listing)
    if (const auto piece = numbered_object::parse(object.name))
      pieces_of_runs[piece->third].push_back(*piece);
  std::vector<needed_piece> needed;
  auto covered = position.base.slot;
  for (auto run = position.runs.begin(); run != position.runs.end(); ++run) {
    const auto end = run + 1 == position.runs.end() ? position.slot : (run + 1)->first - 1;
    const auto& pieces = pieces_of_runs[run->id];
    for (auto next = pieces.begin(); covered < end;) {
      numbered_object best{0, covered};
      // A piece that goes beyond the end is a worse choice than one that ends there.
      for (; next != pieces.end() && next->first <= covered + 1; ++next)
        if (next->second > best.second && best.second < end) best = *next;
      if (best.second == covered)
        throw missing_object(log_piece_name(
            group, covered + 1, next == pieces.end() ? end : std::min(end, next->first - 1), run->id));
      covered = std::min(best.second, end);
      needed.push_back({log_piece_name(group, best.first, best.second, run->id), covered});
    }
  }
  if (covered != position.slot) throw archive_error{"a restore point does not say where its log is"};
  return needed;
}

std::vector<point_name> list_points(object_store& objects) {
  std::vector<point_name> points;
  for (const auto& object : objects.list(points_folder))
    if (const auto name = point_name::parse(object.name)) points.push_back(*name);
  std::ranges::sort(points);
  return points;
}

restore_point read_point(sealed_store& store, const point_name& name) {
  return require_known_version(read_manifest<restore_point>(store, name.text()));
}

archive_head read_head(sealed_store& store) {
  auto head = read_manifest<archive_head>(store, head_name);
  require_known_version(head.newest);
  return head;
}

void write_head(sealed_store& store, const archive_head& head) {
  store.put(head_name, nlohmann::json(head).dump());
}

archive_error foreign_archive_error() {
  return archive_error{
      "the archive belongs to another cluster, such as the one that this was restored from; choose another "
      "directory or prefix"};
}

void claim_archive(sealed_store& store, const std::string& owner) {
  auto head = find_head(store);
  const bool has_head = head.has_value();
  if (!has_head) {
    const auto points = list_points(store.objects());
    head.emplace().newest.owner = owner;
    if (!points.empty()) head->add(read_point(store, points.back()));
  }
  if (head->newest.owner != owner) throw foreign_archive_error();
  store.put("bulwark-probe", {});
  store.objects().remove("bulwark-probe");
  if (!has_head) write_head(store, *head);
}

}  // namespace bulwark::backups
