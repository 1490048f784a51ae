# SPDX-License-Identifier: BSD-3-Clause
# Alerting rules for Prometheus. Scrape each cluster as a separate job.
groups:
  - name: bulwark
    rules:
      # The metrics of a node disappear when it is down. This rule remembers which jobs are clusters, for as long as they have targets.
      - record: job:bulwark_cluster:seen
        expr: (group by (job) (last_over_time(bulwark_up[1h])) or group by (job) (last_over_time(job:bulwark_cluster:seen[1d]))) and on (job) last_over_time(up[1h])
      - alert: ClusterIsDown
        expr: job:bulwark_cluster:seen unless on (job) (up == 1)
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "No node of {{ $labels.job }} answers. Check the machines and the network."}
      - alert: NoLeader
        expr: max by (job) (bulwark_paxos_is_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.job }} has no leader, so reads and writes fail. See `bulwark status`."}
      - alert: NodeIsDown
        expr: up == 0 and on (job) job:bulwark_cluster:seen
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not answer. Start it, or retire it."}
      - alert: NodeNotReady
        expr: bulwark_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} is running but not ready. See its /readyz for the reason."}
      - alert: NodeHasAProblem
        expr: bulwark_warning{level="problem"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} has a problem with its {{ $labels.about }}. See `bulwark status`."}
      - alert: NodeLags
        expr: bulwark_paxos_applied_index < on (job) group_left max by (job) (bulwark_paxos_chosen_index offset 1m)
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} is over a minute behind the log. Look at its disk and its load."}
      - alert: ChildKeepsCrashing
        expr: increase(bulwark_child_restarts_total[10m]) > 10
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }}/{{ $labels.child }} keeps crashing. `bulwark events` has the reasons."}
      - alert: HandlerIsStuck
        expr: bulwark_handler_blocking_seconds > 60
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }}/{{ $labels.child }} has been handling one message for over a minute. `bulwark tree` shows the message."}
      - alert: ServiceRejects
        expr: rate(bulwark_router_rejected_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.service }} is rejecting messages on {{ $labels.node }}: it is overloaded, or has no instance."}
      - alert: StoreIsSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(bulwark_store_request_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The p99 latency of {{ $labels.job }} is over 250 ms. Look at the disks and the network."}
      - alert: MemoryIsLow
        expr: bulwark_memory_used_bytes / bulwark_memory_limit_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} uses over 80 % of its memory limit. Raise the limit, or set maxmemory."}
      - alert: DiskIsNearlyFull
        expr: bulwark_disk_free_bytes / bulwark_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Less than a tenth of the disk of {{ $labels.node }} is free."}
      - alert: FsyncIsSlow
        expr: rate(bulwark_fsync_seconds_total[5m]) / rate(bulwark_fsyncs_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "An fsync takes over 100 ms on {{ $labels.node }}. Look at its disk."}
      - alert: PartitionHasNoLeader
        expr: max by (job, partition) (bulwark_partition_available) == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "The partition {{ $labels.partition }} of {{ $labels.job }} does not serve. Start its nodes."}
      - alert: PartitionLacksReplica
        expr: min by (job, partition) (bulwark_partition_missing_replicas) > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The partition {{ $labels.partition }} of {{ $labels.job }} is not repaired. Start or add a node."}
      - alert: PartitionMoveIsStuck
        expr: max by (job, partition) (bulwark_partition_move_stuck_seconds) > 60
        labels: {severity: warning}
        annotations: {summary: "A replica of the partition {{ $labels.partition }} of {{ $labels.job }} has been moving for {{ $value }} s, and is stuck. See `bulwark status`."}
      - alert: CopiesShareAZone
        expr: min by (job, partition) (bulwark_partition_shares_zone) == 1
        for: 30m
        labels: {severity: warning}
        annotations: {summary: "The loss of one zone would stop the partition {{ $labels.partition }} of {{ $labels.job }}. Add a node in another zone."}
      - alert: DiskHangs
        expr: bulwark_warning{about="hung-disk"}
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.node }} does not complete writes. Check the kernel log, and repair or replace the disk."}
      - alert: NodeShedsLoad
        expr: rate(bulwark_requests_shed_total[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} refuses requests because it is overloaded. Reduce the load, or add capacity."}
      - alert: NodeIsOnProbation
        expr: bulwark_warning{about="probation"}
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} keeps failing or has a slow disk, so other nodes do its work. See `bulwark status`."}
      - alert: BackupsLag
        expr: min by (job) (bulwark_backup_lag_seconds) > 900
        labels: {severity: critical}
        annotations: {summary: "The newest restore point of {{ $labels.job }} is {{ $value | humanizeDuration }} old. See `bulwark backups` for the cause."}
      - alert: BackupsFail
        expr: max by (job) (bulwark_backup_failing) == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.job }} cannot write its archive. See `bulwark backups` for the cause."}
      - alert: BackupsAreNotVerified
        expr: min by (job) (bulwark_backup_verified_age_seconds) > 2 * 86400
        labels: {severity: warning}
        annotations: {summary: "No restore point of {{ $labels.job }} has been verified for two days. Run `bulwark backups verify` every day."}
