# SPDX-License-Identifier: BSD-3-Clause
# Durable jobs, keyed services, transactions and workflows, which are clients of replicated<T>.
find_package(OpenSSL 3.0 REQUIRED)

bulwark_library(durable
  UNITY_GROUPS "^(transactions|workflows)/" "^(jobs|topics)/" "^(partitions/|node_partitions)" "^(backup|migration)/" "table_(layouts|replicas)|large_states|keyed_service"
  DEPENDS bulwark::consensus
  PRIVATE_DEPENDS $<BUILD_INTERFACE:bulwark_posix> bulwark::placement OpenSSL::Crypto spdlog::spdlog
  PCH <caf/all.hpp>
  HEADERS
    include/bulwark/consensus/ask_once.hpp
    include/bulwark/consensus/job_kind.hpp
    include/bulwark/consensus/job_queue.hpp
    include/bulwark/consensus/key_control.hpp
    include/bulwark/consensus/keyed_actor.hpp
    include/bulwark/consensus/keyed_service.hpp
    include/bulwark/consensus/migration_messages.hpp
    include/bulwark/consensus/node_context.hpp
    include/bulwark/consensus/node_in_memory.hpp
    include/bulwark/consensus/node_ties.hpp
    include/bulwark/consensus/outbox.hpp
    include/bulwark/consensus/replicated_jobs.hpp
    include/bulwark/consensus/replicated_keys.hpp
    include/bulwark/consensus/key_scan.hpp
    include/bulwark/consensus/topic.hpp
    include/bulwark/consensus/transaction.hpp
    include/bulwark/consensus/transaction_service.hpp
    include/bulwark/consensus/workflow.hpp
    include/bulwark/consensus/workflow_client.hpp
    include/bulwark/consensus/workflow_kind.hpp
    include/bulwark/consensus/workflow_task.hpp
  SOURCES
    node_in_memory.cpp
    node_partitions.cpp
    backup/backup_run.cpp
    backup/backup_service.cpp
    backup/partitioned_backup.cpp
    migration/query_router.cpp
    migration/table_mover.cpp
    partitions/local_replicas.cpp
    partitions/map_planning.cpp
    partitions/overview.cpp
    partitions/partition_context.cpp
    partitions/partition_directory.cpp
    partitions/partition_manager.cpp
    partitions/replica_file.cpp
    lease/holder_identity.cpp
    lease/large_states.cpp
    lease/lease_holder.cpp
    jobs/attempt_reports.cpp
    jobs/job_kind_names.cpp
    jobs/job_queue.cpp
    jobs/job_runner.cpp
    jobs/job_status.cpp
    jobs/job_workers.cpp
    jobs/missing_worker_watch.cpp
    keyed/ask_once.cpp
    keyed/forwarded_calls.cpp
    keyed/group_writer.cpp
    keyed/host_status.cpp
    keyed/key_activations.cpp
    keyed/key_host.cpp
    keyed/key_relays.cpp
    keyed/key_router.cpp
    keyed/key_scan.cpp
    keyed/key_status.cpp
    keyed/keyed_service.cpp
    keyed/lease_watchdog.cpp
    keyed/outbox.cpp
    keyed/outbox_transport.cpp
    keyed/partition_hosts.cpp
    keyed/pending_request.cpp
    keyed/received_calls.cpp
    keyed/state_versions.cpp
    keyed/stored_answers.cpp
    keyed/suspects.cpp
    keyed/table_layouts.cpp
    keyed/table_replicas.cpp
    topics/subscriber_table.cpp
    topics/topic.cpp
    topics/topic_broker.cpp
    transactions/one_phase_commit.cpp
    transactions/transaction.cpp
    transactions/transaction_attempt.cpp
    transactions/transaction_service.cpp
    workflows/fiber.cpp
    workflows/operation_actor.cpp
    workflows/operation_checks.cpp
    workflows/signal_receipt.cpp
    workflows/step_control.cpp
    workflows/task_pool.cpp
    workflows/workflow.cpp
    workflows/workflow_client.cpp
    workflows/workflow_listing.cpp
    workflows/workflow_replay.cpp
    workflows/workflow_run.cpp
    workflows/workflow_service.cpp)
target_include_directories(bulwark_durable PRIVATE ..)
