# SPDX-License-Identifier: BSD-3-Clause
# Input for `promtool test rules`. The cluster is healthy for ten minutes, and then everything fails.
rule_files: [../../apps/package/monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="a"}', values: 1x30}
      - {series: 'up{job="shop", instance="b"}', values: 1x10 0x20}
      - {series: 'up{job="another", instance="c"}', values: 0x30}
      - {series: 'bulwark_up{job="shop", instance="b", node="n2"}', values: 1x10 stale}
      - {series: 'bulwark_ready{job="shop", node="n1"}', values: 1x10 0x20}
      - {series: 'bulwark_paxos_is_leader{job="shop", node="n1"}', values: 1x10 0x20}
      - {series: 'bulwark_paxos_chosen_index{job="shop", node="n1"}', values: 0+1000x30}
      - {series: 'bulwark_paxos_applied_index{job="shop", node="n1"}', values: 0+1000x10 10000x20}
      - {series: 'bulwark_warning{job="shop", node="n1", about="disk", level="problem"}', values: _x11 1x20}
      - {series: 'bulwark_child_restarts_total{job="shop", node="n1", child="app/till"}', values: 0x10 0+5x20}
      - {series: 'bulwark_handler_blocking_seconds{job="shop", node="n1", child="app/till"}', values: 0x10 0+60x20}
      - {series: 'bulwark_router_rejected_total{job="shop", node="n1", service="till"}', values: 0x10 0+60x20}
      - {series: 'bulwark_store_request_seconds_bucket{job="shop", le="0.01"}', values: 0+100x10 1000x20}
      - {series: 'bulwark_store_request_seconds_bucket{job="shop", le="1.0"}', values: 0+100x30}
      - {series: 'bulwark_store_request_seconds_bucket{job="shop", le="+Inf"}', values: 0+100x30}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 29m, exp_samples: [{labels: '{}', value: 9}]}
      - {expr: 'count(count by (alertname) (ALERTS{alertstate="firing", job="shop"}))', eval_time: 29m, exp_samples: [{labels: '{}', value: 9}]}
  - name: all nodes stay down
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="a"}', values: 1x10 0x2000}
      - {series: 'up{job="another", instance="c"}', values: 0x2010}
      - {series: 'bulwark_up{job="shop", instance="a", node="n1"}', values: 1x10 stale}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertstate="firing", severity="critical"})', eval_time: 15m, exp_samples: [{labels: '{job="shop"}', value: 1}]}
      - {expr: 'count by (job) (ALERTS{alertstate="firing"})', eval_time: 30h, exp_samples: [{labels: '{job="shop"}', value: 2}]}
  - name: resources run out
    interval: 1m
    input_series:
      - {series: 'bulwark_memory_used_bytes{node="n1"}', values: 50x10 90x20}
      - {series: 'bulwark_memory_limit_bytes{node="n1"}', values: 100x30}
      - {series: 'bulwark_disk_free_bytes{node="n1"}', values: 50x10 5x20}
      - {series: 'bulwark_disk_size_bytes{node="n1"}', values: 100x30}
      - {series: 'bulwark_fsyncs_total{node="n1"}', values: 0+100x30}
      - {series: 'bulwark_fsync_seconds_total{node="n1"}', values: 0+1x10 10+50x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 29m, exp_samples: [{labels: '{}', value: 3}]}
  - name: backups stop, and one node is behind all the time
    interval: 1m
    input_series:
      - {series: 'bulwark_backup_lag_seconds{job="shop", node="n1"}', values: 5x10 65+60x20}
      - {series: 'bulwark_backup_lag_seconds{job="shop", node="n2"}', values: 5000x30}
      - {series: 'bulwark_backup_failing{job="shop", node="n1"}', values: 0x10 1x20}
      - {series: 'bulwark_backup_verified_age_seconds{job="shop", node="n1"}', values: 172000+60x30}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing", job="shop"})', eval_time: 29m, exp_samples: [{labels: '{}', value: 3}]}
