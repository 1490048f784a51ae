// SPDX-License-Identifier: BSD-3-Clause
#include "client_tls.hpp"

#include <unistd.h>

#include <array>
#include <chrono>
#include <set>
#include <utility>

#include "bulwark/actors/link.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/cluster/launcher_link.hpp"
#include "enrol.hpp"
#include "node/option_files.hpp"

namespace bulwark::node {
namespace {

constexpr std::chrono::days client_certificate_validity{90};

bool needs_renewal(const std::filesystem::path& certificate) {
  if (!std::filesystem::exists(certificate)) return true;
  const auto facts = read_certificate(certificate);
  const auto now = std::chrono::system_clock::now();
  return facts.not_before > now || facts.not_after < now + client_certificate_validity / 3;
}

}  // namespace

std::vector<std::string> client_tls::host_names(const std::string& extra_hosts) const {
  std::array<char, 256> machine{};
  ::gethostname(machine.data(), machine.size() - 1);
  std::set<std::string> names{options_.address.host, options_.resp.host, machine.data(),
                              "localhost",           "127.0.0.1",        "::1"};
  for (const auto& list : {own_hosts(), items_of_list(extra_hosts)}) names.insert(list.begin(), list.end());
  std::erase_if(names, [](const std::string& name) { return name.empty() || is_wildcard(name); });
  return {names.begin(), names.end()};
}

client_listener client_tls::configured_listener() const {
  const bool is_allowed =
      options_.insecure || !options_.resp_certificate.empty() || is_loopback(options_.resp.host);
  if (is_allowed) return {options_.resp.host, options_.resp_certificate, options_.resp_key};
  const node_warning warning{"client-listener", warning_level::note,
                             "--resp is " + to_string(options_.resp) +
                                 ", but clients are served on 127.0.0.1 only until `bulwark client-tls on`"};
  if (process_warnings().warn(warning)) spdlog::warn("{}", warning.text);
  return {"127.0.0.1", {}, {}};
}

void client_tls::issue_if_needed(const tls_files& files) try {
  if (const auto names = host_names(extra_hosts_); names != issued_for_ || needs_renewal(files.certificate)) {
    make_server_certificate(
        {files.authority.parent_path(), options_.cluster, {}, client_certificate_validity}, names, files);
    issued_for_ = names;
  }
  process_warnings().clear("client-certificate");
} catch (const std::runtime_error& problem) {
  process_warnings().warn({"client-certificate", warning_level::problem,
                           std::string{"the certificate for clients cannot be issued: "} + problem.what()});
}

client_listener client_tls::listener_for(const enrolment::node_registry& known, instant now) {
  if (!known.has_client_tls || !options_.resp_certificate.empty()) {
    process_warnings().clear("client-certificate");
    return configured_listener();
  }
  process_warnings().clear("client-listener");
  const tls_files files{options_.data / "clients.crt", options_.data / "clients.key", options_.tls.authority};
  if (std::exchange(extra_hosts_, known.client_hosts) != known.client_hosts || now >= next_check_) {
    next_check_ = now + std::chrono::seconds{10};
    issue_if_needed(files);
  }
  if (!std::filesystem::exists(files.certificate)) return {"127.0.0.1", {}, {}};
  const bool keeps_host = options_.is_resp_given && !cluster::launcher_link::of_process().exists();
  return {keeps_host ? options_.resp.host : listening_for(options_.address).host, files.certificate,
          files.key};
}

}  // namespace bulwark::node
