// SPDX-License-Identifier: BSD-3-Clause
#include "growing_line.hpp"

namespace bulwark {

void growing_line::add_to(const cluster::common_options& common, const adder& add) {
  auto& invite = add("invite", "Print the line by which a machine joins, or a person logs in",
                     [&] { return run_invite(common, invitation_); });
  invite.add_option("--uses", invitation_.uses, "For so many (default 1)")->check(CLI::Range(1, 32));
  invite.add_option("--for", invitation_.seconds, "Seconds until the token ends (default 3600)")
      ->check(CLI::Range(1, 366 * 86400));
  auto* person =
      invite.add_option("--person", invitation_.person, "For the person of this name, not for a node");
  invite
      .add_option_function<std::string>(
          "--may", [this](const std::string& what) { invitation_.may_operate = what == "operate"; },
          "What that person may do (default read)")
      ->check(CLI::IsMember({"read", "operate"}))
      ->needs(person);
  invite
      .add_option("--replaces", invitation_.replaces,
                  "This node is retired if it is down when the new one is ready")
      ->excludes(person);
  invite.add_option("--revoke", invitation_.revoke, "Invite nobody, and let this person in no more")
      ->excludes("--person", "--uses", "--for", "--replaces");

  auto& login = add("login", "Save a context for a cluster, by the line that `invite --person` has printed",
                    [&] { return run_login(common, first_, token_); });
  login.add_option("ADDRESS", first_, "HOST:PORT for administration of a node")->required();
  login.add_option("TOKEN", token_, "- reads it from standard input")->required();

  auto& retire =
      add("retire", "Take a node away for good, whether it runs or not; its vote and its services move first",
          [&] { return run_retire(common, first_, is_forced_, std::chrono::seconds{wait_s_}); });
  retire.add_option("NODE", first_, "n1, n2, …")->required();
  retire.add_flag("--force", is_forced_, "Also if only one node would vote then");
  retire.add_option("--wait", wait_s_, "Seconds that it may take (default 60)")->check(CLI::Range(1, 86400));

  add("voters", "List addresses, zones and votes; say how many vote at most",
      [&] { return run_voters(common, first_); })
      .add_option("COUNT", first_, "manual: `member` chooses them")
      ->check(CLI::IsMember({"1", "3", "5", "manual"}));

  auto& client_tls =
      add("client-tls", "Serve Redis clients of other machines; print the CA and a line for redis-cli",
          [&] { return run_client_tls(common, first_, names_); });
  client_tls.add_option("SETTING", first_, "on or off, for all nodes; it closes all client connections")
      ->check(CLI::IsMember({"on", "off"}));
  client_tls.add_option(
      "--names", names_,
      "Further DNS names or addresses for the certificates, with commas, such as a load balancer's");
}

}  // namespace bulwark
