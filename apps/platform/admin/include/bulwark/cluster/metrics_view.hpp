// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace bulwark::cluster {

/// What nodes say of themselves, in the text format of Prometheus (0.0.4): base units, one `# HELP` and
/// `# TYPE` per metric, ended by a line feed each. `responses` has the name of each node and its answer to
/// `status`; an empty text means no answer, and then only `bulwark_up` tells of the node. What a node does
/// not know is left out.
[[nodiscard]] std::string metrics_text(const std::vector<std::pair<std::string, std::string>>& responses);

/// The same of the children whose handlers have blocked; `trees` has the answers to `tree`.
[[nodiscard]] std::string handler_metrics_text(const std::vector<std::pair<std::string, std::string>>& trees);

/// The same of what the application measures; `responses` has the answers to `application_metrics`.
[[nodiscard]] std::string application_metrics_text(
    const std::vector<std::pair<std::string, std::string>>& responses);

/// All of these, and restarts, mailboxes and routers.
[[nodiscard]] std::string all_metrics_text(
    const std::vector<std::pair<std::string, std::string>>& statuses,
    const std::vector<std::pair<std::string, std::string>>& trees,
    const std::vector<std::pair<std::string, std::string>>& application_responses);

}  // namespace bulwark::cluster
