// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "bulwark/actors/certificates.hpp"
#include "openssl_ptr.hpp"

namespace bulwark {

/// Holds the validity period of one certificate in a node's chain.
struct certificate_span {
  std::string whose;  ///< Names it in messages, as in "the certificate in n1.crt" or "the CA CN=…".
  std::chrono::system_clock::time_point begins;
  std::chrono::system_clock::time_point ends;
};

struct certificate_verdict {
  std::string problem;  ///< See problem_with().
  /// If there is no problem, this lists the certificates from the node's own to the trusted CA.
  std::vector<certificate_span> chain;
};

/// Says how soon a certificate has to be replaced.
enum class certificate_urgency : std::uint8_t {
  none,
  soon,  ///< It expires within three weeks, or a quarter of its validity period.
  now,   ///< It has expired, or expires within five days or an eighth of its validity period.
};

/// Applies the shorter of the two thresholds, so that a one-day certificate is not urgent from the start.
[[nodiscard]] certificate_urgency urgency_of(std::chrono::system_clock::time_point not_before,
                                             std::chrono::system_clock::time_point not_after,
                                             std::chrono::system_clock::time_point now);

[[nodiscard]] certificate_verdict judge(
    const tls_files& files, const std::string& name,
    std::chrono::system_clock::time_point now = std::chrono::system_clock::now());

/// Adds the CA certificates to the store. Each is a trust anchor, so an intermediate CA needs no root.
void trust(X509_STORE& store, const std::vector<x509_ptr>& authorities);

/// Formats a time as in "2027-01-05 12:00:00 UTC".
[[nodiscard]] std::string date_text(std::chrono::system_clock::time_point when);

}  // namespace bulwark
