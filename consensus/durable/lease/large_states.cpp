// SPDX-License-Identifier: BSD-3-Clause
// Saves and restores keys and jobs piece by piece. The only field of each state is `kept`.

#include "bulwark/consensus/large_state.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/consensus/replicated_keys.hpp"

namespace bulwark::consensus {

std::unique_ptr<state_cursor> keys::replicated_table::begin_save(const form_part& schema) {
  return detail::save_large_state(kept, *schema.parts.front());
}

std::unique_ptr<state_restorer> keys::replicated_table::begin_restore(const form_part& schema) {
  return detail::restore_large_state(kept, *schema.parts.front());
}

std::unique_ptr<state_cursor> jobs::replicated_job_table::begin_save(const form_part& schema) {
  return detail::save_large_state(kept, *schema.parts.front());
}

std::unique_ptr<state_restorer> jobs::replicated_job_table::begin_restore(const form_part& schema) {
  return detail::restore_large_state(kept, *schema.parts.front());
}

}  // namespace bulwark::consensus
