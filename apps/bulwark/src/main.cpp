// SPDX-License-Identifier: BSD-3-Clause
// The program `bulwark`: that of a cluster without an application of its own, and the demo.
#include "bulwark/load/demo.hpp"
#include "bulwark/program.hpp"

/// Options for jemalloc, if the program is linked with it. Without large pages, page faults take up to a
/// tenth of the time of a follower.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "thp:always";
}

int main(int argc, char** argv) {
  return bulwark::run_program(
      argc, argv,
      {.commands = {{"demo", "Inject faults into a temporary cluster and report how it recovers",
                     bulwark::run_demo}}});
}
