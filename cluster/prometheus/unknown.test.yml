# No rule takes a figure that is unknown for 0.

rule_files: [alerts.yml]
evaluation_interval: 1m
# Without this, promtool evaluates the groups in any order.
group_eval_order: [seriatim-sums, seriatim-alerts]

tests:
  - name: nodes that answer Prometheus, but wait for their peers
    interval: 1m
    input_series:
      - series: 'up{job="seriatim", instance="1"}'
        values: "1x5"
      - series: 'up{job="seriatim", instance="2"}'
        values: "1x5"
      - series: 'up{job="seriatim", instance="3"}'
        values: "1x5"
    alert_rule_test:
      - alertname: SeriatimNoQuorum
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical, job: seriatim }
            exp_annotations:
              summary: Cluster seriatim has no quorum. No message is stored.
              runbook_url: docs/operating/runbooks/nodes.md#5-no-quorum

  # Node 2 dies in minute 5, and node 1 in minute 10. Both return in minute 30. An operator
  # resolves the groups in minute 35.
  - name: parked groups in partitions whose leaders die
    interval: 1m
    input_series:
      - series: 'up{job="seriatim", instance="1"}'
        values: "1x9 0x19 1x10"
      - series: 'seriatim_partition_leader{job="seriatim", instance="1", topic="t", partition="0"}'
        values: "1x9 stale _x19 1x10"
      - series: 'seriatim_partition_leader{job="seriatim", instance="1", topic="t", partition="1"}'
        values: "2x4 0x4 stale _x19 2x10"
      - series: 'seriatim_is_leader{job="seriatim", instance="1", topic="t", partition="0"}'
        values: "1x9 stale _x19 1x10"
      - series: 'seriatim_is_leader{job="seriatim", instance="2", topic="t", partition="1"}'
        values: "1x4 stale _x24 1x10"
      - series: 'seriatim_parked_groups{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "0x9 stale _x19 0x10"
      - series: 'seriatim_parked_groups{job="seriatim", instance="2", topic="t", subscription="s"}'
        values: "80x4 stale _x24 80x4 0x5"
      - series: 'seriatim_retention_size_ratio{job="seriatim", instance="2", topic="t", subscription="s"}'
        values: "0.75x4 stale _x24 0.75x4 0x5"
      - series: 'seriatim_backlog_full{job="seriatim", instance="2", topic="t", subscription="s"}'
        values: "1x4 stale _x24 1x3 0x6"
      # Groups of another subscription are parked while one partition is silent.
      - series: 'seriatim_parked_groups{job="seriatim", instance="1", topic="t", subscription="other"}'
        values: "0x5 3x3 stale _x19 0x10"
    promql_expr_test:
      - expr: max(seriatim:parked_groups:sum)
        eval_time: 4m
        exp_samples: [{ labels: "{}", value: 80 }]
      - { expr: "seriatim:parked_groups:sum", eval_time: 8m, exp_samples: [] }
      - expr: sum(seriatim:silent_partitions:count)
        eval_time: 8m
        exp_samples: [{ labels: "{}", value: 1 }]
      - expr: sum(seriatim:silent_partitions:count)
        eval_time: 29m
        exp_samples: [{ labels: "{}", value: 2 }]
      - expr: count by (alertname) (ALERTS{subscription!="", alertstate="firing"})
        eval_time: 8m
        exp_samples: &firing
          - { labels: '{alertname="SeriatimGroupsParked"}', value: 2 }
          - { labels: '{alertname="SeriatimBacklogFull"}', value: 1 }
          - { labels: '{alertname="SeriatimWaitingNearSizeLimit"}', value: 1 }
      - expr: count by (alertname) (ALERTS{subscription!="", alertstate="firing"})
        eval_time: 29m
        exp_samples: *firing
      - { expr: 'ALERTS{subscription!=""}', eval_time: 37m, exp_samples: [] }

  # Node 2 is away for 20 minutes. In minute 40 it leads, but does not report its subscription.
  - name: old losses in a partition that has no leader for a time
    interval: 1m
    input_series:
      - series: 'seriatim_partition_leader{job="seriatim", instance="1", topic="t", partition="0"}'
        values: "1x60"
      - series: 'seriatim_partition_leader{job="seriatim", instance="1", topic="t", partition="1"}'
        values: "2x9 0x19 2x30"
      - series: 'seriatim_is_leader{job="seriatim", instance="1", topic="t", partition="0"}'
        values: "1x60"
      - series: 'seriatim_is_leader{job="seriatim", instance="2", topic="t", partition="1"}'
        values: "1x9 stale _x19 1x30"
      - series: 'seriatim_subscription_lost{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "7x60"
      - series: 'seriatim_subscription_lost{job="seriatim", instance="2", topic="t", subscription="s"}'
        values: "80x9 stale _x19 80x9 stale 80x19"
    promql_expr_test:
      - expr: max_over_time(ALERTS{subscription="s", alertstate="firing"}[60m])
        eval_time: 60m
        exp_samples: []
