// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/actors/certificates.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/table.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::chrono::milliseconds token_limit{5000};  ///< it is written to the disk

/// Returns who has not taken it.
std::vector<std::string> give_to_all(const cluster_directory& directory,
                                     const nlohmann::ordered_json& request) {
  std::vector<std::string> missed, refusals;
  const auto all = told_by_all(directory, compact(request), token_limit);
  for (const auto& [node, line] : all) {
    const auto told = parse_object(line);
    if (field<bool>(told, "ok").value_or(false)) continue;
    missed.push_back(node);
    if (!line.empty()) refusals.push_back(node + " refused: " + refusal_in(told));
  }
  if (missed.size() == all.size() && !refusals.empty()) throw failure(exit_code::unhealthy, refusals.front());
  return missed;
}

}  // namespace

exit_code run_page(const common_options& common, const page_options& wanted) {
  const auto directory = resolve_cluster(common);
  std::vector<std::string> addresses;
  bool has_answer = false;
  for (const auto& [node, line] : told_by_all(directory, R"({"do":"status"})", common.timeout)) {
    has_answer |= !line.empty();
    if (const auto at = field<std::string>(parse_object(line), "monitor")) addresses.push_back(*at);
  }
  if (!has_answer) throw nobody_answers(directory);
  if (addresses.empty())
    throw failure(exit_code::unhealthy, "no node serves the page", "start one without `--monitor off`");
  const auto secret = wanted.may_operate ? draw_secret() : "";
  std::vector<std::string> missed;
  if (wanted.revokes) missed = give_to_all(directory, {{"do", "revoke_page_tokens"}});
  if (wanted.may_operate)
    missed = give_to_all(directory, {{"do", "page_token"},
                                     {"token", fingerprint_of(secret)},
                                     {"person", user_name()},
                                     {"seconds", wanted.seconds}});
  for (auto& one : addresses) one = page_at(one).append(secret.empty() ? "" : "#token=").append(secret);
  if (common.json)
    std::cout << compact({{"ok", missed.empty()}, {"pages", addresses}, {"missed", missed}}) << std::endl;
  else
    std::cout << (wanted.revokes ? "the tokens of the page are revoked" : addresses.front()) << std::endl;
  for (const auto& one : common.json ? std::vector<std::string>{} : missed)
    std::cerr << one
              << (wanted.revokes ? " was not told, and keeps its tokens: repeat this when it is back\n"
                                 : " was not told, and will not take this token\n");
  return wanted.revokes && !missed.empty() ? exit_code::unhealthy : exit_code::ok;
}

}  // namespace bulwark::cluster
