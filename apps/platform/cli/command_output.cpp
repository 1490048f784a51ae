// SPDX-License-Identifier: BSD-3-Clause
#include "command_output.hpp"

#include <unistd.h>

#include <iostream>

#include "admin/json_fields.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/cluster/table.hpp"

namespace bulwark::cluster {

bool colour_for(const common_options& common) { return wants_colour(STDOUT_FILENO, common.no_colour); }

exit_code print_result(const common_options& common, nlohmann::ordered_json fields, const std::string& text) {
  fields["ok"] = true;
  std::cout << (common.json ? compact(fields) : text) << std::endl;
  return exit_code::ok;
}

std::string describe_voters(const voting_view& group) {
  std::string text;
  for (const auto& voter : group.voters) text += (text.empty() ? "" : ", ") + voter;
  return text + (group.voters.size() == 1 ? " votes" : " vote");
}

void show_failure(const failure& cause, bool as_json, bool no_colour, const std::string& directory) {
  const auto error = one_line(in_own_words(cause.what()));
  const auto advice = one_line(with_commands(cause.advice(), directory));
  if (as_json) {
    nlohmann::ordered_json object{
        {"ok", false}, {"error", error}, {"advice", nullptr}, {"exit_code", number(cause.code())}};
    if (!advice.empty()) object["advice"] = advice;
    std::cerr << compact(object) << std::endl;
    return;
  }
  const bool colour = wants_colour(STDERR_FILENO, no_colour);
  std::cerr << tinted(program_name() + ":", tint::bad, colour) << " " << error << std::endl;
  if (!advice.empty()) std::cerr << "  " << advice << std::endl;
}

}  // namespace bulwark::cluster
