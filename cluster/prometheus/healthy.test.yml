# No alert fires on a healthy cluster, also not when it is upgraded.

rule_files: [alerts.yml]
evaluation_interval: 1m
# Without this, promtool evaluates the groups in any order.
group_eval_order: [seriatim-sums, seriatim-alerts]

tests:
  - name: a healthy cluster with a rolling restart, a busy topic and an idle one
    interval: 1m
    input_series:
      # Each node is away for 2 minutes, one after the other.
      - series: 'up{job="seriatim", instance="1"}'
        values: "1x59 0 0 1x240"
      - series: 'up{job="seriatim", instance="2"}'
        values: "1x69 0 0 1x230"
      - series: 'up{job="seriatim", instance="3"}'
        values: "1x79 0 0 1x220"
      - series: 'seriatim_free_bytes{job="seriatim", instance="1"}'
        values: "9e10-1e7x59 stale _ 8.9e10-1e7x240"
      - series: 'seriatim_free_bytes{job="seriatim", instance="2"}'
        values: "9e10-1e7x69 stale _ 8.9e10-1e7x230"
      - series: 'seriatim_free_bytes{job="seriatim", instance="3"}'
        values: "9e10-1e7x79 stale _ 8.9e10-1e7x220"
      - series: 'process_start_time_seconds{job="seriatim", instance="1"}'
        values: "100x59 stale _ 3700x240"
      # This one needed a second try.
      - series: 'process_start_time_seconds{job="seriatim", instance="2"}'
        values: "100x69 stale 4250 4300x230"
      # Both nodes that are left know no leader for a moment.
      - series: 'seriatim_partition_leader{job="seriatim", instance="1", topic="busy", partition="0"}'
        values: "2x69 0 3x231"
      - series: 'seriatim_partition_leader{job="seriatim", instance="3", topic="busy", partition="0"}'
        values: "2x69 0 3x231"
      - series: 'seriatim_is_leader{job="seriatim", instance="2", shard="2", topic="busy", partition="0"}'
        values: "1x69 stale"
      - series: 'seriatim_is_leader{job="seriatim", instance="3", shard="2", topic="busy", partition="0"}'
        values: "0x70 1x230"
      - series: 'seriatim_commit_index{job="seriatim", instance="3", shard="2", topic="busy", partition="0"}'
        values: "0+600x300"
      - series: 'seriatim_commit_index{job="seriatim", instance="3", shard="3", topic="idle", partition="0"}'
        values: "40x300"
      - series: 'seriatim_follower_lag{job="seriatim", instance="3", shard="2", topic="busy", partition="0", replica="8"}'
        values: "9x59 600 1200 900 9x240"
      - series: 'seriatim_follower_lag{job="seriatim", instance="3", shard="3", topic="idle", partition="0", replica="9"}'
        values: "0x300"
      - series: 'seriatim_unrouted_groups_total{job="seriatim", instance="1", code="NO_META_LEADER"}'
        values: "0x69 20 60x230"
      # The idle topic's groups swing between 75% and 90% of its limit, and then stay at 95%.
      - series: 'seriatim_partition_loads{job="seriatim", instance="3", topic="idle", partition="0"}'
        values: "75+1x15 75+1x15 95x268"
      - series: 'seriatim_groups_max{job="seriatim", instance="3", topic="idle"}'
        values: "100x300"
      # The busy topic's load is even, and one group has a burst. The idle topic had a little.
      - series: 'seriatim_partition_appended_bytes_total{job="seriatim", instance="3", topic="busy", partition="0"}'
        values: "0+6e8x300"
      - series: 'seriatim_partition_appended_bytes_total{job="seriatim", instance="3", topic="busy", partition="1"}'
        values: "0+5e8x100 5e10+5e9x10 1e11+5e8x190"
      - series: 'seriatim_partition_appended_bytes_total{job="seriatim", instance="3", topic="idle", partition="0"}'
        values: "0+5000x20 100000x280"
      - series: 'seriatim_partition_appended_bytes_total{job="seriatim", instance="3", topic="idle", partition="1"}'
        values: "0x300"
      - series: 'seriatim_high_watermark{job="seriatim", instance="3", topic="busy", partition="0"}'
        values: "0+6000x300"
      - series: 'seriatim_high_watermark{job="seriatim", instance="3", topic="idle", partition="0"}'
        values: "40x300"
      - series: 'seriatim_subscription_unsettled{job="seriatim", instance="3", topic="busy", subscription="billing"}'
        values: "300x69 9000 3000 300x230"
      - series: 'seriatim_subscription_unsettled{job="seriatim", instance="3", topic="idle", subscription="billing"}'
        values: "0x300"
      # A new subscription reads everything from the beginning.
      - series: 'seriatim_subscription_unsettled{job="seriatim", instance="3", topic="busy", subscription="audit"}'
        values: "_x100 1e6-20000x50 200x150"
      - series: 'seriatim_parked_groups{job="seriatim", instance="3", topic="busy", subscription="billing"}'
        values: "0x300"
      # 600 syncs a minute of 5 ms; and a node that had a few slow ones and writes nothing now.
      - series: 'seriatim_fsync_duration_seconds_sum{job="seriatim", instance="3"}'
        values: "0+3x300"
      - series: 'seriatim_fsync_duration_seconds_count{job="seriatim", instance="3"}'
        values: "0+600x300"
      - series: 'seriatim_fsync_duration_seconds_sum{job="seriatim", instance="1"}'
        values: "0 2 4x300"
      - series: 'seriatim_fsync_duration_seconds_count{job="seriatim", instance="1"}'
        values: "0 2 4x300"
      # A few short stalls in each minute.
      - series: 'seriatim_stall_seconds_total{job="seriatim", instance="3", kind="garbage-collection"}'
        values: "0+0.3x300"
      # An authority with 91 days left.
      - series: 'seriatim_authority_remaining_seconds{job="seriatim", instance="3"}'
        values: "7862400-60x300"
      # A certificate with 15 days left.
      - series: 'seriatim_certificate_remaining_seconds{job="seriatim", instance="3"}'
        values: "1296000-60x300"
    promql_expr_test:
      - expr: max_over_time(ALERTS{alertstate="firing"}[300m])
        eval_time: 300m
        exp_samples: []
      # The scenario is no trifle: these alerts were about to fire.
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="pending"}[300m]))
        eval_time: 300m
        exp_samples:
          - { labels: '{alertname="SeriatimNodeDown"}', value: 3 }
          - { labels: '{alertname="SeriatimPartitionWithoutLeader"}', value: 1 }
          - { labels: '{alertname="SeriatimRoutingFailures"}', value: 1 }
          - { labels: '{alertname="SeriatimLoadImbalance"}', value: 1 }
          - { labels: '{alertname="SeriatimSlowSync"}', value: 1 }

  - name: a subscription that catches up with an import of yesterday
    interval: 1m
    input_series:
      - series: 'seriatim_subscription_unsettled{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "1e6-20000x50 0x9"
      - series: 'seriatim_subscription_oldest_message_seconds{job="seriatim", instance="1", topic="t", subscription="s", state="ready"}'
        values: "86400+60x49 0x10"
    promql_expr_test:
      - expr: max_over_time(ALERTS{subscription="s", alertstate="firing"}[60m])
        eval_time: 60m
        exp_samples: []

  - name: handlers that take longer than a short retention, and a burst that fills the size limit
    interval: 1m
    input_series:
      - series: 'seriatim_retention_overdue{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "20x30 0 20x29"
      - series: 'seriatim_subscription_oldest_message_seconds{job="seriatim", instance="1", topic="t", subscription="s", state="running"}'
        values: "8x60"
      - series: 'seriatim_retention_size_ratio{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "0.1x20 0.6 0.7 0.1x38"
    promql_expr_test:
      - expr: max_over_time(ALERTS{subscription="s", alertstate="firing"}[60m])
        eval_time: 60m
        exp_samples: []
