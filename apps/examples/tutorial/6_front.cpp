// SPDX-License-Identifier: BSD-3-Clause
// docs/tutorial.md, step 6: an actor for each key, and an HTTP frontend.
#include "shop.hpp"

int main(int argc, char** argv) { return run_program(argc, argv, shop_application()); }
