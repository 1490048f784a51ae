// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/node/application.hpp"

namespace bulwark {

/// The program of a cluster whose nodes run `app`: the whole of main().
///
///     int main(int argc, char** argv) {
///       return bulwark::run_program(argc, argv, {.name = "shop", .children = shop});
///     }
///
/// It has the command line of `bulwark`, for its own nodes: `shop up` runs a cluster on this machine, `shop
/// node` one node in the foreground, and `shop status`, `tree`, `kill`, `rolling-restart`, `ask` … work on
/// it. Returns the exit code of the program. Call it on the main thread, before the process has others.
int run_program(int argc, char** argv, const application& app = {});

/// Works like run_program(), but the nodes run no key-value store: the program contains no Lua, opens no
/// Redis port and rejects the store's options. Link bulwark::program_without_store instead of
/// bulwark::program.
///
/// The two kinds of program can open each other's data as long as the store has never been written to. A node
/// that finds store data in its log or snapshot keeps the data and exits with code 73.
int run_program_without_store(int argc, char** argv, const application& app = {});

}  // namespace bulwark
