# SPDX-License-Identifier: BSD-3-Clause
# Rules for Prometheus, which is to scrape each cluster as a job of its own.
groups:
  - name: bulwark
    rules:
      - alert: NoLeader
        expr: max by (job) (bulwark_paxos_is_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.job }} has no leader, so nothing is read or written. See `bulwark status`."}
      - alert: NodeIsDown
        expr: up == 0 and on (job) max_over_time(bulwark_up[1h])
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not answer. Start it, or retire it."}
      - alert: NodeNotReady
        expr: bulwark_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} runs but does not serve. Its /readyz says why."}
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
        annotations: {summary: "{{ $labels.node }}/{{ $labels.child }} has been at one message for over a minute. `bulwark tree` says at which."}
      - alert: ServiceRejects
        expr: rate(bulwark_router_rejected_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.service }} turns messages away at {{ $labels.node }}: it is overloaded, or has no instance."}
      - alert: StoreIsSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(bulwark_store_request_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "One request in a hundred to {{ $labels.job }} takes over 250 ms. Look at the disks and the network."}
