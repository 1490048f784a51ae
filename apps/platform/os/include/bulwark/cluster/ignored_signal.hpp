// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <signal.h>

namespace bulwark::cluster {

/// Whether this process was told to ignore the signal, as nohup does with SIGHUP.
inline bool is_ignored(int signal) {
  struct sigaction now {};
  return ::sigaction(signal, nullptr, &now) == 0 && now.sa_handler == SIG_IGN;
}

}  // namespace bulwark::cluster
