// SPDX-License-Identifier: BSD-3-Clause
#include "node_requests.hpp"

#include <iostream>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"

namespace bulwark::cluster {

namespace {

nlohmann::ordered_json ask_launcher(const cluster_directory& directory, const nlohmann::ordered_json& request,
                                    std::chrono::milliseconds timeout) {
  require_launcher(directory);
  return require_answer(ask({directory.root(), compact(request)}, timeout),
                        "the launcher of " + directory.root().string(),
                        "is the cluster up? `bulwark up` starts it");
}

}  // namespace

std::uint32_t require_node_number(const std::string& name) {
  const auto number = number_of(name);
  if (number == 0 || name != name_of_node(number))
    throw failure(exit_code::usage, "\"" + name + "\" is not a node name; expected a name such as n2");
  return number;
}

nlohmann::ordered_json require_answer(const control_answer& answer, const std::string& target,
                                      const std::string& advice) {
  if (!answer.ok())
    throw failure(exit_code::unreachable, target + " cannot be reached: " + answer.error, advice);
  auto response = parse_object(answer.line);
  if (field<bool>(response, "ok").value_or(false)) return response;
  throw failure(exit_code::unhealthy, target + " refused: " + refusal_in(response));
}

void require_launcher(const cluster_directory& directory) {
  if (!has_launcher(directory))
    throw failure(
        exit_code::usage,
        "this command needs the launcher, so it works only on the machine where `up` runs the cluster",
        "`bulwark drain NODE` stops a node from anywhere");
}

exit_code act_on_node(const common_options& common, const std::string& id, nlohmann::ordered_json request,
                      const std::string& done, std::chrono::milliseconds timeout) {
  const auto directory = resolve_cluster(common);
  require_node(require_config(directory), id);
  request["node"] = id;
  if (!is_here(directory, id) && (request["do"] == "restart" || request["do"] == "hold"))
    end_node(*directory.contact(), id, request["do"] == "restart", timeout);
  else
    ask_launcher(directory, request, timeout);
  if (common.json)
    std::cout << compact({{"ok", true}, {"node", id}, {"done", done}}) << std::endl;
  else
    std::cout << id << " " << done << std::endl;
  return exit_code::ok;
}

}  // namespace bulwark::cluster
