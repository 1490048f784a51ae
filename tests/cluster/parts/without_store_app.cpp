// SPDX-License-Identifier: BSD-3-Clause
// The application of without_store.py: a keyed counter behind HTTP, in a program without the store.
#include "bulwark/parts.hpp"

namespace counting {

struct counter {
  int total = 0;
};
BULWARK_FIELDS(counter)

struct add {
  using answer = int;
  int amount = 0;
};

}  // namespace counting

BULWARK_MESSAGES(counting, 1000, add)

namespace {

using namespace bulwark;

caf::behavior count_up(keyed_actor<counting::counter>* self) {
  return handlers(self, [self](counting::add request) { return self->kept().total += request.amount; });
}

}  // namespace

int main(int argc, char** argv) {
  return run_program_without_store(
      argc, argv,
      {.name = "counting",
       .parts = {keyed_service("counter", count_up), http_front({offer_keyed<counting::add>("counter")})}});
}
