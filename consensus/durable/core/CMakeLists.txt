# SPDX-License-Identifier: BSD-3-Clause
# The state machines of jobs, keys and leases. They are part of bulwark::consensus_core, where programs of release 0.2.0 expect them.
target_sources(bulwark_consensus_core
  PUBLIC FILE_SET HEADERS BASE_DIRS include FILES
    include/bulwark/consensus/core/crash_policy.hpp
    include/bulwark/consensus/core/expiring_table.hpp
    include/bulwark/consensus/core/holder_ids.hpp
    include/bulwark/consensus/core/job_board.hpp
    include/bulwark/consensus/core/job_messages.hpp
    include/bulwark/consensus/core/job_table.hpp
    include/bulwark/consensus/core/key_extension.hpp
    include/bulwark/consensus/core/key_listing.hpp
    include/bulwark/consensus/core/key_lock.hpp
    include/bulwark/consensus/core/key_messages.hpp
    include/bulwark/consensus/core/key_table.hpp
    include/bulwark/consensus/core/large_map.hpp
    include/bulwark/consensus/core/lease_table.hpp
    include/bulwark/consensus/core/outbox_sender.hpp
    include/bulwark/consensus/core/roll_call.hpp
    include/bulwark/consensus/core/schema_store.hpp
    include/bulwark/consensus/core/transaction_arbiter.hpp
    include/bulwark/consensus/core/workflow_instance.hpp
    include/bulwark/consensus/core/workflow_record.hpp
  PRIVATE
    src/job_table.cpp
    src/job_table_queries.cpp
    src/key_lock.cpp
    src/key_table.cpp
    src/key_table_extensions.cpp
    src/key_table_reminders.cpp
    src/lease_table.cpp
    src/outbox_sender.cpp
    src/transaction_arbiter.cpp
    src/workflow_instance.cpp
    src/workflow_record.cpp)
