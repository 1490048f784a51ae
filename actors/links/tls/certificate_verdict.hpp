// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "bulwark/actors/certificates.hpp"
#include "openssl_ptr.hpp"

namespace bulwark {

/// How long one of the certificates is in force that a node's identity hangs by.
struct certificate_span {
  std::string whose;  ///< "the certificate in n1.crt", "the authority CN=…"
  std::chrono::system_clock::time_point begins;
  std::chrono::system_clock::time_point ends;
};

struct certificate_verdict {
  std::string problem;  ///< see problem_with()
  std::vector<certificate_span>
      chain;  ///< from the node's own to the one that is trusted; if there is no problem
};

/// How soon a certificate has to be replaced.
enum class certificate_urgency : std::uint8_t {
  none,
  soon,  ///< it ends within three weeks, or a quarter of its life
  now,   ///< it ends within five days, or an eighth of its life; or it has ended
};

/// By the shorter of the two, so that a certificate for a day is given hours and not weeks.
[[nodiscard]] certificate_urgency urgency_of(std::chrono::system_clock::time_point not_before,
                                             std::chrono::system_clock::time_point not_after,
                                             std::chrono::system_clock::time_point now);

[[nodiscard]] certificate_verdict judge(
    const tls_files& files, const std::string& name,
    std::chrono::system_clock::time_point now = std::chrono::system_clock::now());

/// Adds those that may sign others. Each is trusted by itself: one that was signed by a root needs no root
/// beside it.
void trust(X509_STORE& store, const std::vector<x509_ptr>& authorities);

/// "2027-01-05 12:00:00 UTC"
[[nodiscard]] std::string date_text(std::chrono::system_clock::time_point when);

}  // namespace bulwark
