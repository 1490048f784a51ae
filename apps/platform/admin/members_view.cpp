// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/members_view.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "bulwark/cluster/table.hpp"
#include "json_fields.hpp"

namespace bulwark::cluster {

namespace {

using nlohmann::json;
using nlohmann::ordered_json;

tint tint_of_member(const std::string& state) {
  if (state == "up") return tint::good;
  if (state == "down") return tint::bad;
  if (state == "removed") return tint::dim;
  return tint::warn;
}

const json& list_in(const json& object, const char* name) {
  static const json none = json::array();
  const auto found = object.find(name);
  return found != object.end() && found->is_array() ? *found : none;
}

std::string joined(const json& texts) {
  std::string all;
  for (const auto& one : texts)
    if (one.is_string()) all += (all.empty() ? "" : " ") + one.get<std::string>();
  return all;
}

std::string member_table(const json& latest, bool colour) {
  using align = table::align;
  table out{{{"NODE", align::left},
             {"STATE", align::left},
             {"SINCE VIEW", align::right},
             {"INCARNATION", align::right},
             {"ADDRESS", align::left},
             {"WHY", align::left}}};
  for (const auto& one : list_in(latest, "members")) {
    const auto state = field<std::string>(one, "state").value_or("?");
    auto why = field<std::string>(one, "cause").value_or("");
    if (const auto accusers = joined(list_in(one, "accusers")); !accusers.empty())
      why = "accused by " + accusers;
    out.add({{field<std::string>(one, "id").value_or("?")},
             {state, tint_of_member(state)},
             {std::to_string(field<std::uint64_t>(one, "since_view").value_or(0))},
             {std::to_string(field<std::uint64_t>(one, "incarnation").value_or(0))},
             {field<std::string>(one, "address").value_or("?")},
             {why}});
  }
  return out.render(colour);
}

/// The answer that tells the latest view, which contains the earlier ones; none if nobody answered.
std::optional<json> latest_of(const std::vector<std::pair<std::string, std::string>>& answers) {
  std::optional<json> latest;
  std::uint64_t view = 0;
  for (const auto& [id, answer] : answers) {
    auto told = parse_object(answer);
    const auto at = field<std::uint64_t>(told, "view");
    if (!at || (latest && *at <= view)) continue;
    view = *at;
    latest = std::move(told);
  }
  return latest;
}

}  // namespace

members_answer show_members(const std::vector<std::pair<std::string, std::string>>& answers, bool json_wanted,
                            bool colour) {
  members_answer result;
  const auto latest = latest_of(answers).value_or(json::object());
  const auto view = field<std::uint64_t>(latest, "view");
  result.any = view.has_value();
  ordered_json seen = ordered_json::object();
  std::string seen_text;
  for (const auto& [id, answer] : answers) {
    const auto at = field<std::uint64_t>(parse_object(answer), "view");
    seen[id] = or_null(at);
    seen_text += "  " + id + " " + (at ? std::to_string(*at) : "?");
  }
  const auto fine = std::ranges::count_if(list_in(latest, "members"), [](const json& one) {
    const auto state = field<std::string>(one, "state");
    return state == "up" || state == "removed";
  });
  result.all_are_up = static_cast<std::size_t>(fine) >= answers.size();
  if (json_wanted) {
    ordered_json out{{"view", or_null(view)}, {"seen", std::move(seen)}};
    for (const auto* name : {"members", "names", "history"}) out[name] = list_in(latest, name);
    result.text = pretty(out);
  } else if (view) {
    result.text =
        "view " + std::to_string(*view) + "; seen:" + seen_text + "\n" + member_table(latest, colour);
  }
  return result;
}

std::optional<std::string> show_services(const std::vector<std::pair<std::string, std::string>>& answers,
                                         bool json_wanted, bool colour) {
  const auto latest = latest_of(answers);
  if (!latest) return std::nullopt;
  const auto& names = list_in(*latest, "names");
  if (json_wanted) return pretty(names);
  table out{{{"SERVICE"}, {"NODE"}, {"TOKEN", table::align::right}}};
  for (const auto& one : names)
    out.add({{field<std::string>(one, "name").value_or("?")},
             {field<std::string>(one, "owner").value_or("?")},
             {std::to_string(field<std::uint64_t>(one, "token").value_or(0))}});
  return out.render(colour);
}

}  // namespace bulwark::cluster
