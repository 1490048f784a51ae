// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/core/probation.hpp"

#include <algorithm>

namespace bulwark {

void probation::lengthen(instant now) {
  length_ = remembers(now) ? std::clamp(2 * length_, length_min, length_max) : length_min;
}

void probation::on_outage(instant now) {
  if (remembers(now)) {
    lengthen(now);
  } else {
    length_ = {};
  }
  ends_at_ = now + length_;
}

void probation::on_symptom(instant now) {
  if (!last_symptom_ || now - *last_symptom_ > illness_gap || length_ < length_min) lengthen(now);
  last_symptom_ = now;
  ends_at_ = now + length_;
}

}  // namespace bulwark
