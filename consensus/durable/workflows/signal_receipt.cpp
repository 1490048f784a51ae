// SPDX-License-Identifier: BSD-3-Clause
#include "signal_receipt.hpp"

#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/core/wire.hpp"

namespace bulwark::consensus::workflows {

signal_receipt signal_receipt::of(const send_signal& signal, std::uint64_t nonce, bool has_started) {
  return {signal.call,
          nonce,
          stable_hash_of(signal.name),
          stable_hash_of(signal.value.form),
          stable_hash_of(signal.value.bytes),
          has_started};
}

std::optional<signal_receipt> signal_receipt::decode(const std::string& encoded) {
  signal_receipt receipt;
  std::uint8_t has_started = 0;
  if (!wire_reader{encoded}.read(receipt.call, receipt.nonce, receipt.name_hash, receipt.form_hash,
                                 receipt.value_hash, has_started))
    return std::nullopt;
  receipt.has_started = has_started != 0;
  return receipt;
}

std::string signal_receipt::encode() const {
  std::string encoded;
  wire_writer{encoded}.write(call, nonce, name_hash, form_hash, value_hash,
                             static_cast<std::uint8_t>(has_started));
  return encoded;
}

bool signal_receipt::is_for(const send_signal& signal) const {
  const auto other = of(signal, nonce, has_started);
  return name_hash == other.name_hash && (form_hash != other.form_hash || value_hash == other.value_hash);
}

}  // namespace bulwark::consensus::workflows
