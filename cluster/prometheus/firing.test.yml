# Each alert fires when it must. `npm test` runs this. By hand: `promtool test rules *.test.yml`.

rule_files: [alerts.yml]
evaluation_interval: 1m
# Without this, promtool evaluates the groups in any order.
group_eval_order: [seriatim-sums, seriatim-alerts]

tests:
  - name: a node that is dead, and one that runs without taking part
    interval: 1m
    input_series:
      - series: 'up{job="seriatim", instance="1"}'
        values: "1x20"
      - series: 'seriatim_free_bytes{job="seriatim", instance="1"}'
        values: "9e10x20"
      - series: 'up{job="seriatim", instance="2"}'
        values: "1x5 0x15"
      - series: 'seriatim_free_bytes{job="seriatim", instance="2"}'
        values: "9e10x5 stale"
      - series: 'up{job="seriatim", instance="3"}'
        values: "1x20"
      - series: 'up{job="other", instance="4"}'
        values: "0x20"
    alert_rule_test:
      - alertname: SeriatimNodeDown
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "2" }
            exp_annotations:
              summary: Node 2 does not serve.
              runbook_url: docs/operating/runbooks/nodes.md#1-a-node-is-dead
          - exp_labels: { severity: warning, job: seriatim, instance: "3" }
            exp_annotations:
              summary: Node 3 does not serve.
              runbook_url: docs/operating/runbooks/nodes.md#1-a-node-is-dead

  - name: a link that stays cut, and one that is cut for a moment
    interval: 1m
    input_series:
      - series: 'seriatim_peer_detour{job="seriatim", instance="a:7301", node="2"}'
        values: "0x5 3x10"
      - series: 'seriatim_peer_detour{job="seriatim", instance="a:7301", node="4"}'
        values: "0x8 3x1 0x5"
    alert_rule_test:
      - alertname: SeriatimLinkCut
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "a:7301", node: "2" }
            exp_annotations:
              summary: a:7301 reaches node 2 only through node 3.
              runbook_url: docs/operating/runbooks/nodes.md#21-a-link-is-cut

  - name: a cut link without a detour, one with a detour, and a dead node
    interval: 1m
    input_series:
      - series: 'seriatim_free_bytes{job="seriatim", instance="a:7301"}'
        values: "9e10x15"
      - series: 'seriatim_free_bytes{job="seriatim", instance="b:7301"}'
        values: "9e10x15"
      # No detour leads to node 3.
      - series: 'seriatim_peer_up{job="seriatim", instance="a:7301", node="3"}'
        values: "1x5 0x10"
      - series: 'seriatim_peer_detour{job="seriatim", instance="a:7301", node="3"}'
        values: "0x15"
      - series: 'seriatim_peer_up{job="seriatim", instance="b:7301", node="3"}'
        values: "1x15"
      # This node still waits for its peers after a start.
      - series: 'seriatim_peer_up{job="seriatim", instance="f:7301", node="3"}'
        values: "0x15"
      # A detour leads to node 4.
      - series: 'seriatim_peer_up{job="seriatim", instance="a:7301", node="4"}'
        values: "1x5 0x10"
      - series: 'seriatim_peer_detour{job="seriatim", instance="a:7301", node="4"}'
        values: "0x5 2x10"
      - series: 'seriatim_peer_up{job="seriatim", instance="b:7301", node="4"}'
        values: "1x15"
      # Node 5 is dead.
      - series: 'seriatim_peer_up{job="seriatim", instance="a:7301", node="5"}'
        values: "1x5 0x10"
      - series: 'seriatim_peer_up{job="seriatim", instance="b:7301", node="5"}'
        values: "1x5 0x10"
    alert_rule_test:
      - { alertname: SeriatimLinkCutWithoutDetour, eval_time: 8m, exp_alerts: [] }
      - alertname: SeriatimLinkCutWithoutDetour
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: critical, job: seriatim, instance: "a:7301", node: "3" }
            exp_annotations:
              summary: a:7301 has no path to node 3, which runs.
              runbook_url: docs/operating/runbooks/nodes.md#21-a-link-is-cut

  - name: nodes that are unfit for long, again and again, and only once
    interval: 1m
    input_series:
      - series: 'seriatim_node_unfit{job="seriatim", instance="1", reason="no-quorum"}'
        values: "0x3 1x10"
      - series: 'seriatim_node_unfit{job="seriatim", instance="2", reason="stalled-disk"}'
        values: "0 0 0 1 0 1 0 1 0 1 0 1"
      - series: 'seriatim_node_unfit{job="seriatim", instance="3", reason="no-quorum"}'
        values: "0x8 1 0x5"
      - series: 'seriatim_node_unfit{job="seriatim", instance="3", reason="stalled-disk"}'
        values: "0x8 1 0x5"
    alert_rule_test:
      - alertname: SeriatimNodeCutOff
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "1", reason: no-quorum }
            exp_annotations:
              summary: Node 1 runs, but most other nodes do not answer it.
              runbook_url: docs/operating/runbooks/nodes.md#21-a-link-is-cut
      - alertname: SeriatimDiskStalls
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "2", reason: stalled-disk }
            exp_annotations:
              summary: Writes hang on the disk of node 2.
              runbook_url: docs/operating/runbooks/disks.md#13-a-disk-is-slow

  - name: a cluster that loses all of its nodes
    interval: 1m
    input_series:
      - series: 'up{job="seriatim", instance="1"}'
        values: "1x9 0x11"
      - series: 'up{job="seriatim", instance="2"}'
        values: "1x5 0x15"
      - series: 'up{job="seriatim", instance="3"}'
        values: "1x9 0x11"
      - series: 'seriatim_free_bytes{job="seriatim", instance="1"}'
        values: "9e10x9 stale"
      - series: 'seriatim_free_bytes{job="seriatim", instance="2"}'
        values: "9e10x5 stale"
      - series: 'seriatim_free_bytes{job="seriatim", instance="3"}'
        values: "9e10x9 stale"
    alert_rule_test:
      - { alertname: SeriatimNoQuorum, eval_time: 9m, exp_alerts: [] }
      - alertname: SeriatimNoQuorum
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: critical, job: seriatim }
            exp_annotations:
              summary: Cluster seriatim has no quorum. No message is stored.
              runbook_url: docs/operating/runbooks/nodes.md#5-no-quorum

  - name: partitions without a leader, one of which a node believes to be led for a while
    interval: 1m
    input_series:
      - series: 'seriatim_partition_leader{job="seriatim", instance="1", topic="orders", partition="4"}'
        values: "2 2 0x20"
      - series: 'seriatim_partition_leader{job="seriatim", instance="3", topic="orders", partition="4"}'
        values: "2 2 2 2 0x20"
      - series: 'seriatim_partition_leader{job="seriatim", instance="1", topic="orders", partition="5"}'
        values: "1x20"
      - series: 'seriatim_partition_leader{job="seriatim", instance="1", topic="", partition="meta"}'
        values: "3x9 0x11"
    alert_rule_test:
      - { alertname: SeriatimPartitionWithoutLeader, eval_time: 4m, exp_alerts: [] }
      - alertname: SeriatimPartitionWithoutLeader
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: critical, job: seriatim, topic: orders }
            exp_annotations:
              summary: "Partitions of orders without a leader: 1."
              runbook_url: docs/operating/runbooks/nodes.md#5-no-quorum
          - exp_labels: { severity: critical, job: seriatim }
            exp_annotations:
              summary: "Partitions of meta without a leader: 1."
              runbook_url: docs/operating/runbooks/nodes.md#5-no-quorum

  - name: a replica that lacks the one entry that was written half an hour ago
    interval: 1m
    input_series:
      - series: 'seriatim_commit_index{job="seriatim", instance="1", topic="orders", partition="0"}'
        values: "40x9 41x50"
      - series: 'seriatim_follower_lag{job="seriatim", instance="1", topic="orders", partition="0", replica="7"}'
        values: "0x9 1x50"
      - series: 'seriatim_follower_lag{job="seriatim", instance="1", topic="orders", partition="0", replica="8"}'
        values: "0x60"
    alert_rule_test:
      - { alertname: SeriatimReplicaBehind, eval_time: 20m, exp_alerts: [] }
      - alertname: SeriatimReplicaBehind
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: orders }
            exp_annotations:
              summary: "Replicas of orders that are behind: 1."
              runbook_url: docs/operating/runbooks/nodes.md#10-a-replica-is-behind

  - name: new groups that get no route
    interval: 1m
    input_series:
      - series: 'seriatim_unrouted_groups_total{job="seriatim", instance="1", code="TOO_MANY_GROUPS"}'
        values: "0+3x20"
    alert_rule_test:
      - alertname: SeriatimRoutingFailures
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: critical, job: seriatim, code: TOO_MANY_GROUPS }
            exp_annotations:
              summary: Messages to new groups are refused with TOO_MANY_GROUPS.
              runbook_url: docs/operating/runbooks/topics.md#11-messages-get-no-route

  - name: a topic with 96 of 100 message groups awake, as two nodes know
    interval: 1m
    input_series:
      - series: 'seriatim_partition_loads{job="seriatim", instance="1", topic="orders", partition="0"}'
        values: "49x20"
      - series: 'seriatim_partition_loads{job="seriatim", instance="1", topic="orders", partition="1"}'
        values: "47x20"
      - series: 'seriatim_partition_loads{job="seriatim", instance="2", topic="orders", partition="0"}'
        values: "49x20"
      - series: 'seriatim_partition_loads{job="seriatim", instance="2", topic="orders", partition="1"}'
        values: "47x20"
      - series: 'seriatim_groups_max{job="seriatim", instance="1", topic="orders"}'
        values: "100x20"
    alert_rule_test:
      - alertname: SeriatimGroupsNearLimit
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: orders }
            exp_annotations:
              summary: Topic orders has 96% of the groups that it may have awake.
              runbook_url: docs/operating/runbooks/topics.md#8-a-topic-has-too-many-groups

  - name: a partition that takes most of the load, also when its leader changes
    interval: 1m
    input_series:
      - series: 'seriatim_partition_appended_bytes_total{job="seriatim", instance="1", topic="orders", partition="0"}'
        values: "0+6e8x30 1.8e10x60"
      - series: 'seriatim_partition_appended_bytes_total{job="seriatim", instance="2", topic="orders", partition="0"}'
        values: "0x30 0+6e8x60"
      - series: 'seriatim_partition_appended_bytes_total{job="seriatim", instance="2", topic="orders", partition="1"}'
        values: "0+6e7x90"
    alert_rule_test:
      - alertname: SeriatimLoadImbalance
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: orders }
            exp_annotations:
              summary: One partition of topic orders takes 10MB/s, over 1.5 times the average.
              runbook_url: docs/operating/runbooks/topics.md#12-a-partition-has-too-much-load

  - name: subscriptions that fall behind, and one that only has a parked group
    interval: 1m
    input_series:
      - series: 'seriatim_high_watermark{job="seriatim", instance="1", topic="orders", partition="0"}'
        values: "0+100x90"
      # No consumer is there.
      - series: 'seriatim_subscription_unsettled{job="seriatim", instance="1", topic="orders", subscription="billing"}'
        values: "0+100x90"
      - series: 'seriatim_parked_groups{job="seriatim", instance="1", topic="orders", subscription="billing"}'
        values: "1x90"
      # Consumers are there, and a parked group gets a tenth of all messages.
      - series: 'seriatim_subscription_unsettled{job="seriatim", instance="1", topic="orders", subscription="audit"}'
        values: "5000+10x90"
      - series: 'seriatim_parked_groups{job="seriatim", instance="1", topic="orders", subscription="audit"}'
        values: "1x90"
      # A consumer hangs with the only message of a quiet topic.
      - series: 'seriatim_high_watermark{job="seriatim", instance="1", topic="quiet", partition="0"}'
        values: "7x9 8x80"
      - series: 'seriatim_subscription_unsettled{job="seriatim", instance="1", topic="quiet", subscription="billing"}'
        values: "0x9 1x80"
      - series: 'seriatim_parked_groups{job="seriatim", instance="1", topic="quiet", subscription="billing"}'
        values: "0x90"
    alert_rule_test:
      - alertname: SeriatimSubscriptionBehind
        eval_time: 60m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: orders, subscription: billing }
            exp_annotations:
              summary: "Subscription billing of topic orders is behind. Messages that wait: 6k."
              runbook_url: docs/operating/runbooks/topics.md#6-a-consumer-is-stuck
          - exp_labels: { severity: warning, job: seriatim, topic: quiet, subscription: billing }
            exp_annotations:
              summary: "Subscription billing of topic quiet is behind. Messages that wait: 1."
              runbook_url: docs/operating/runbooks/topics.md#6-a-consumer-is-stuck

  - name: many troubles at once beside a parked group, in a busy topic
    interval: 1m
    input_series:
      - series: 'seriatim_high_watermark{job="seriatim", instance="1", topic="t", partition="0"}'
        values: "0+100x80"
      - series: 'seriatim_subscription_unsettled{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "9+1x30"
      - series: 'seriatim_parked_groups{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "1x30"
      - series: 'seriatim_subscription_oldest_message_seconds{job="seriatim", instance="1", topic="t", subscription="s", state="ready"}'
        values: "0+60x30"
      - series: 'seriatim_subscription_oldest_message_seconds{job="seriatim", instance="1", topic="t", subscription="s", state="retrying"}'
        values: "0+60x30"
      - series: 'seriatim_subscription_oldest_message_seconds{job="seriatim", instance="1", topic="t", subscription="s", state="postponed"}'
        values: "0+60x30"
      - series: 'seriatim_subscription_groups{job="seriatim", instance="1", topic="t", subscription="s", state="ready"}'
        values: "4x30"
      - series: 'seriatim_subscription_consumers{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "1x19 0x10"
      # Two nodes report the same consumer from minute 3 to 5.
      - series: 'seriatim_subscription_frozen_consumers{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "_x3 1x2 stale"
      - series: 'seriatim_subscription_frozen_consumers{job="seriatim", instance="2", topic="t", subscription="s"}'
        values: "_x3 1x2 stale"
      - series: 'seriatim_subscription_repeated_deaths_total{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "0x4 1x40"
      # This node has counted deaths long ago, and restarts.
      - series: 'seriatim_subscription_repeated_deaths_total{job="seriatim", instance="2", topic="t", subscription="s"}'
        values: "7x2 0x40"
      # The leader changes in minute 8.
      - series: 'seriatim_subscription_stuck_groups{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "2x7 0 2x10 0x10"
    alert_rule_test:
      - alertname: SeriatimSubscriptionBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: t, subscription: s }
            exp_annotations:
              summary: "Subscription s of topic t is behind. Messages that wait: 39."
              runbook_url: docs/operating/runbooks/topics.md#6-a-consumer-is-stuck
      - { alertname: SeriatimNoConsumer, eval_time: 24m, exp_alerts: [] }
      - alertname: SeriatimNoConsumer
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: t, subscription: s }
            exp_annotations:
              summary: "Subscription s of topic t has no consumer. Ready groups: 4."
              runbook_url: docs/operating/runbooks/topics.md#6-a-consumer-is-stuck
      - { alertname: SeriatimConsumerFrozen, eval_time: 2m, exp_alerts: [] }
      - alertname: SeriatimConsumerFrozen
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: t, subscription: s }
            exp_annotations:
              summary: "Subscription s of topic t has a frozen consumer: it is connected, but does not answer."
              runbook_url: docs/operating/runbooks/topics.md#6-a-consumer-is-stuck
      - { alertname: SeriatimConsumerFrozen, eval_time: 6m, exp_alerts: [] }
      - { alertname: SeriatimConsumersDying, eval_time: 4m, exp_alerts: [] }
      - alertname: SeriatimConsumersDying
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: t, subscription: s }
            exp_annotations:
              summary: "Consumers of subscription s of topic t keep dying or hanging. To see which group they held, run: npx seriatim doctor"
              runbook_url: docs/operating/runbooks/topics.md#36-consumers-keep-dying
      - { alertname: SeriatimConsumersDying, eval_time: 35m, exp_alerts: [] }
      - alertname: SeriatimHandlersStuck
        eval_time: 9m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: t, subscription: s }
            exp_annotations:
              summary: "Subscription s of topic t has handlers that hang or run long. Stuck groups: 2."
              runbook_url: docs/operating/runbooks/topics.md#6-a-consumer-is-stuck
      - { alertname: SeriatimGroupsRetrying, eval_time: 4m, exp_alerts: [] }
      - alertname: SeriatimGroupsRetrying
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: t, subscription: s, state: retrying }
            exp_annotations:
              summary: "Subscription s of topic t has groups that keep failing. A message has waited 6m 0s."
              runbook_url: docs/operating/runbooks/topics.md#27-groups-are-retrying
      - alertname: SeriatimMessagesWait
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: t, subscription: s, state: postponed }
            exp_annotations:
              summary: "Subscription s of topic t has postponed groups. A message has waited 12m 0s."
              runbook_url: docs/operating/runbooks/topics.md#29-messages-wait-in-a-group

  - name: one dead letter, and later a stream of them
    interval: 1m
    input_series:
      - series: 'seriatim_subscription_dead_letters_total{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "0 1x13 2+50x15"
    alert_rule_test:
      - { alertname: SeriatimDeadLetters, eval_time: 12m, exp_alerts: [] }
      - alertname: SeriatimDeadLetters
        eval_time: 28m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: t, subscription: s }
            exp_annotations:
              summary: "Subscription s of topic t keeps sending dead letters."
              runbook_url: docs/operating/runbooks/topics.md#30-messages-become-dead-letters

  - name: a few more losses while the leader changes, and both leaders report
    interval: 1m
    input_series:
      - series: 'seriatim_subscription_lost{job="seriatim", instance="1", topic="t", subscription="s"}'
        values: "500x10 stale"
      - series: 'seriatim_subscription_lost{job="seriatim", instance="2", topic="t", subscription="s"}'
        values: "_x10 503x70"
    alert_rule_test:
      - { alertname: SeriatimMessagesLost, eval_time: 9m, exp_alerts: [] }
      - alertname: SeriatimMessagesLost
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: critical, job: seriatim, topic: t, subscription: s }
            exp_annotations:
              summary: "Subscription s of topic t has lost messages to retention. In the last hour: 3."
              runbook_url: docs/operating/runbooks/topics.md#28-messages-were-lost
      - { alertname: SeriatimMessagesLost, eval_time: 80m, exp_alerts: [] }

  - name: groups that are parked in partitions of two nodes
    interval: 1m
    input_series:
      - series: 'seriatim_parked_groups{job="seriatim", instance="1", topic="orders", subscription="billing"}'
        values: "0 0 2x10"
      - series: 'seriatim_parked_groups{job="seriatim", instance="2", topic="orders", subscription="billing"}'
        values: "0 0 1x10"
    alert_rule_test:
      - alertname: SeriatimGroupsParked
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: orders, subscription: billing }
            exp_annotations:
              summary: "Parked groups in subscription billing of topic orders: 3."
              runbook_url: docs/operating/runbooks/topics.md#7-a-group-is-parked

  - name: a parked group that outlasts the retention, and fills the size limit
    interval: 1m
    input_series:
      - series: 'seriatim_retention_overdue{job="seriatim", instance="1", topic="orders", subscription="billing"}'
        values: "0 0 40x30"
      - series: 'seriatim_subscription_oldest_message_seconds{job="seriatim", instance="1", topic="orders", subscription="billing", state="parked"}'
        values: "0+60x30"
      - series: 'seriatim_retention_size_ratio{job="seriatim", instance="1", topic="orders", subscription="billing"}'
        values: "0.25x9 0.75x9 1x10"
      - series: 'seriatim_backlog_full{job="seriatim", instance="1", topic="orders", subscription="billing"}'
        values: "0x19 1 0 1 0 1 0x5"
    alert_rule_test:
      - alertname: SeriatimRetentionWaits
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: orders, subscription: billing }
            exp_annotations:
              summary: "Subscription billing keeps messages of topic orders beyond the retention: 40."
              description: &remedy "Start its worker, or resolve or resume its groups; `seriatim doctor` says which. If nobody needs it: seriatim subscription delete orders billing"
              runbook_url: docs/operating/runbooks/topics.md#34-a-subscription-holds-back-retention
      - alertname: SeriatimWaitingNearSizeLimit
        eval_time: 8m
      - alertname: SeriatimWaitingNearSizeLimit
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: orders, subscription: billing }
            exp_annotations:
              summary: Subscription billing holds back 75% of the size limit of topic orders.
              description: *remedy
              runbook_url: docs/operating/runbooks/topics.md#34-a-subscription-holds-back-retention
      - alertname: SeriatimBacklogFull
        eval_time: 19m
      - alertname: SeriatimBacklogFull
        eval_time: 23m
        exp_alerts:
          - exp_labels: { severity: critical, job: seriatim, topic: orders, subscription: billing }
            exp_annotations:
              summary: Topic orders refuses producers, because subscription billing holds back retention.
              description: *remedy
              runbook_url: docs/operating/runbooks/topics.md#34-a-subscription-holds-back-retention
      - alertname: SeriatimBacklogFull
        eval_time: 29m

  - name: a disk that needs 250 ms for a sync
    interval: 1m
    input_series:
      - series: 'seriatim_fsync_duration_seconds_sum{job="seriatim", instance="1"}'
        values: "0+50x30"
      - series: 'seriatim_fsync_duration_seconds_count{job="seriatim", instance="1"}'
        values: "0+200x30"
    alert_rule_test:
      - alertname: SeriatimSlowSync
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "1" }
            exp_annotations:
              summary: The disk of node 1 needs 250ms for a sync.
              runbook_url: docs/operating/runbooks/disks.md#13-a-disk-is-slow

  - name: a disk that fills, and is full in the end
    interval: 1m
    input_series:
      - series: 'seriatim_free_bytes{job="seriatim", instance="1"}'
        values: "3e10-1e8x296 4e8x10"
    alert_rule_test:
      - { alertname: SeriatimDiskFull, eval_time: 200m, exp_alerts: [] }
      - alertname: SeriatimDiskFilling
        eval_time: 100m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "1" }
            exp_annotations:
              summary: The disk of node 1 will be full in less than 6 hours.
              runbook_url: docs/operating/runbooks/disks.md#2-a-disk-is-full
      - alertname: SeriatimDiskFull
        eval_time: 303m
        exp_alerts:
          - exp_labels: { severity: critical, job: seriatim, instance: "1" }
            exp_annotations:
              summary: The disk of node 1 is full. The node takes no more messages.
              runbook_url: docs/operating/runbooks/disks.md#2-a-disk-is-full

  - name: nodes that are near their memory budgets again and again, and only once
    interval: 1m
    input_series:
      - series: 'seriatim_memory_pressure{job="seriatim", instance="1"}'
        values: "0 0 0 1 0 2 0 2 0 3 0 1"
      - series: 'seriatim_memory_pressure{job="seriatim", instance="2"}'
        values: "0x8 2 0x5"
    alert_rule_test:
      - alertname: SeriatimMemoryShort
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "1" }
            exp_annotations:
              summary: Node 1 is near its memory budget. It slows down or refuses sends.
              runbook_url: docs/operating/runbooks/nodes.md#26-memory-is-short

  - name: a node that restarts every 3 minutes
    interval: 1m
    input_series:
      - series: 'process_start_time_seconds{job="seriatim", instance="1"}'
        values: "100x9 600x2 780x2 960x2 1140x2"
    alert_rule_test:
      - { alertname: SeriatimRestartLoop, eval_time: 14m, exp_alerts: [] }
      - alertname: SeriatimRestartLoop
        eval_time: 17m
        exp_alerts:
          - exp_labels: { severity: critical, job: seriatim, instance: "1" }
            exp_annotations:
              summary: Node 1 restarted 3 times in 15 minutes.
              runbook_url: docs/operating/runbooks/nodes.md#14-a-node-restarts-again-and-again

  - name: a certificate that has 14 days left after 10 minutes, and is renewed after 20
    interval: 1m
    input_series:
      - series: 'seriatim_certificate_remaining_seconds{job="seriatim", instance="1"}'
        values: "1210200-60x20 31536000-60x10"
    alert_rule_test:
      - { alertname: SeriatimCertificateExpiring, eval_time: 10m, exp_alerts: [] }
      - alertname: SeriatimCertificateExpiring
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "1" }
            exp_annotations:
              summary: The certificate of node 1 has less than 14 days left.
              runbook_url: docs/operating/runbooks/nodes.md#15-a-certificate-expires-soon
      - { alertname: SeriatimCertificateExpiring, eval_time: 21m, exp_alerts: [] }

  - name: an authority that has 90 days left after 10 minutes
    interval: 1m
    input_series:
      - series: 'seriatim_authority_remaining_seconds{job="seriatim", instance="1"}'
        values: "7776600-60x20"
    alert_rule_test:
      - { alertname: SeriatimAuthorityExpiring, eval_time: 10m, exp_alerts: [] }
      - alertname: SeriatimAuthorityExpiring
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "1" }
            exp_annotations:
              summary: The certificate authority of node 1 has less than 90 days left.
              runbook_url: docs/operating/runbooks/nodes.md#15-a-certificate-expires-soon

  - name: a client's certificate that two nodes see, and that is renewed after 20 minutes
    interval: 1m
    input_series:
      - series: 'seriatim_client_certificate_remaining_seconds{job="seriatim", instance="1", identity="shipping"}'
        values: "1210200-60x20 31536000-60x10"
      - series: 'seriatim_client_certificate_remaining_seconds{job="seriatim", instance="2", identity="shipping"}'
        values: "1210200-60x20 31536000-60x10"
    alert_rule_test:
      - { alertname: SeriatimClientCertificateExpiring, eval_time: 10m, exp_alerts: [] }
      - alertname: SeriatimClientCertificateExpiring
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, identity: shipping }
            exp_annotations:
              summary: The certificate of client shipping has less than 14 days left.
              runbook_url: docs/operating/runbooks/nodes.md#15-a-certificate-expires-soon
      - { alertname: SeriatimClientCertificateExpiring, eval_time: 21m, exp_alerts: [] }

  - name: a certificate of the SQS endpoint that is renewed after 20 minutes
    interval: 1m
    input_series:
      - series: 'sqs_certificate_expiry_timestamp_seconds{job="seriatim", instance="1"}'
        values: "1210200x20 31536000x10"
    alert_rule_test:
      - { alertname: SeriatimSqsCertificateExpiring, eval_time: 10m, exp_alerts: [] }
      - alertname: SeriatimSqsCertificateExpiring
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "1" }
            exp_annotations:
              summary: The certificate of the SQS endpoint 1 has less than 14 days left.
              runbook_url: docs/operating/runbooks/nodes.md#15-a-certificate-expires-soon
      - { alertname: SeriatimSqsCertificateExpiring, eval_time: 21m, exp_alerts: [] }

  - name: a key that comes a minute late, and one that does not come for 10 minutes
    interval: 1m
    input_series:
      - series: 'seriatim_credentials_refused{job="seriatim", instance="1"}'
        values: "0 1 0 1x10 0x5"
    alert_rule_test:
      - { alertname: SeriatimCredentialsRefused, eval_time: 7m, exp_alerts: [] }
      - alertname: SeriatimCredentialsRefused
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "1" }
            exp_annotations:
              summary: Node 1 refuses its new credentials, and might not start again.
              runbook_url: docs/operating/runbooks/nodes.md#33-a-renewal-is-not-finished
      - { alertname: SeriatimCredentialsRefused, eval_time: 15m, exp_alerts: [] }

  - name: a next secret that is renamed after 25 hours
    interval: 4m
    input_series:
      - series: 'seriatim_next_secrets{job="seriatim", instance="1"}'
        values: "1x375 0x20"
    alert_rule_test:
      - { alertname: SeriatimRenewalUnfinished, eval_time: 23h, exp_alerts: [] }
      - alertname: SeriatimRenewalUnfinished
        eval_time: 1441m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "1" }
            exp_annotations:
              summary: Node 1 has accepted an old and a new secret for a day.
              runbook_url: docs/operating/runbooks/nodes.md#33-a-renewal-is-not-finished
      - { alertname: SeriatimRenewalUnfinished, eval_time: 1510m, exp_alerts: [] }

  - name: a clock that is behind, one without a majority, and one that jumped
    interval: 1m
    input_series:
      - series: 'seriatim_clock_offset_seconds{job="seriatim", instance="1"}'
        values: "0.2x4 -3600x10"
      - series: 'seriatim_clock_disputed{job="seriatim", instance="2"}'
        values: "0x4 1x10"
      - series: 'seriatim_clock_jump_seconds{job="seriatim", instance="3"}'
        values: "0x4 691200x10"
    alert_rule_test:
      - { alertname: SeriatimClockWrong, eval_time: 4m, exp_alerts: [] }
      - alertname: SeriatimClockWrong
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "1" }
            exp_annotations:
              summary: Node 1 sees a wrong clock. Messages may stay longer than their retention.
              runbook_url: docs/operating/runbooks/nodes.md#18-a-clock-is-wrong
          - exp_labels: { severity: warning, job: seriatim, instance: "2" }
            exp_annotations:
              summary: Node 2 sees a wrong clock. Messages may stay longer than their retention.
              runbook_url: docs/operating/runbooks/nodes.md#18-a-clock-is-wrong
          - exp_labels: { severity: warning, job: seriatim, instance: "3" }
            exp_annotations:
              summary: Node 3 sees a wrong clock. Messages may stay longer than their retention.
              runbook_url: docs/operating/runbooks/nodes.md#18-a-clock-is-wrong

  - name: a node that stalls again and again, but not one that was stopped once
    interval: 1m
    input_series:
      - series: 'seriatim_stall_seconds_total{job="seriatim", instance="1", kind="timers"}'
        values: "0+6x15 90x10"
      - series: 'seriatim_stall_seconds_total{job="seriatim", instance="2", kind="no-cpu"}'
        values: "0 0 50x24"
    alert_rule_test:
      - { alertname: SeriatimEventLoopStalls, eval_time: 9m, exp_alerts: [] }
      - alertname: SeriatimEventLoopStalls
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, instance: "1", kind: timers }
            exp_annotations:
              summary: "Node 1 stalls again and again. Kind of work: timers."
              runbook_url: docs/operating/runbooks/nodes.md#23-a-node-stalls
      - { alertname: SeriatimEventLoopStalls, eval_time: 21m, exp_alerts: [] }

  - name: timers that do not fire, but neither a replica that is behind nor a burst
    interval: 1m
    input_series:
      - series: 'seriatim_timer_overdue_seconds{job="seriatim", instance="1", topic="orders", partition="0"}'
        values: "0+60x10 0"
      - series: 'seriatim_timer_overdue_seconds{job="seriatim", instance="1", topic="orders", partition="1"}'
        values: "0x11"
      - series: 'seriatim_timer_overdue_seconds{job="seriatim", instance="1", topic="behind", partition="0"}'
        values: "0x11"
      - series: 'seriatim_timer_overdue_seconds{job="seriatim", instance="2", topic="behind", partition="0"}'
        values: "0+60x11"
      - series: 'seriatim_timer_overdue_seconds{job="seriatim", instance="1", topic="burst", partition="0"}'
        values: "0x4 60 120 180 0x3"
    alert_rule_test:
      - { alertname: SeriatimTimersOverdue, eval_time: 6m, exp_alerts: [] }
      - alertname: SeriatimTimersOverdue
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: orders }
            exp_annotations:
              summary: A timer of topic orders has been due for 7m 0s.
              runbook_url: docs/operating/runbooks/topics.md#19-timers-are-overdue
      - { alertname: SeriatimTimersOverdue, eval_time: 11m, exp_alerts: [] }

  - name: an outbox that stays full while its leader changes, but not a burst
    interval: 1m
    input_series:
      - series: 'seriatim_outbox_blocked{job="seriatim", instance="1", topic="accounts", subscription="ledger"}'
        values: "1x2 0x5"
      - series: 'seriatim_outbox_blocked{job="seriatim", instance="2", topic="accounts", subscription="ledger"}'
        values: "0x2 1x3 0 0"
      - series: 'seriatim_outbox_blocked{job="seriatim", instance="1", topic="accounts", subscription="burst"}'
        values: "0x3 1x2 0 0"
    alert_rule_test:
      - alertname: SeriatimOutboxBlocked
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: accounts, subscription: ledger }
            exp_annotations:
              summary: >-
                Subscription ledger of topic accounts can't send its emits.
                Partitions that deliver nothing: 1.
              runbook_url: docs/operating/runbooks/topics.md#20-an-outbox-is-blocked
      - { alertname: SeriatimOutboxBlocked, eval_time: 8m, exp_alerts: [] }

  - name: groups that wait for their emits for minutes
    interval: 1m
    input_series:
      - series: 'seriatim_outbox_stuck_groups{job="seriatim", instance="1", topic="accounts", subscription="ledger"}'
        values: "2x6 0 0"
    alert_rule_test:
      - alertname: SeriatimEmitsStuck
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: accounts, subscription: ledger }
            exp_annotations:
              summary: >-
                Subscription ledger of topic accounts can't send some emits.
                Groups that wait: 2.
              runbook_url: docs/operating/runbooks/topics.md#20-an-outbox-is-blocked
      - { alertname: SeriatimEmitsStuck, eval_time: 8m, exp_alerts: [] }

  - name: a subscription that holds many ids, but not one that holds a few
    interval: 1m
    input_series:
      - series: 'seriatim_held_ids_ratio{job="seriatim", instance="1", topic="accounts", partition="0", subscription="idle"}'
        values: "0.25x6 stale"
      - series: 'seriatim_held_ids_ratio{job="seriatim", instance="1", topic="accounts", partition="0", subscription="ledger"}'
        values: "0.01x8"
    alert_rule_test:
      - alertname: SeriatimIdsHeld
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, topic: accounts, subscription: idle }
            exp_annotations:
              summary: "Subscription idle of topic accounts holds ids: 25% of the limit."
              runbook_url: docs/operating/runbooks/topics.md#24-a-subscription-holds-ids
      - { alertname: SeriatimIdsHeld, eval_time: 8m, exp_alerts: [] }

  - name: producer names near their limit
    interval: 1m
    input_series:
      - series: 'seriatim_producer_names_ratio{job="seriatim", instance="1"}'
        values: "0.79x6 0.8x6"
    alert_rule_test:
      - { alertname: SeriatimProducerNamesRunOut, eval_time: 6m, exp_alerts: [] }
      - alertname: SeriatimProducerNamesRunOut
        eval_time: 13m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim }
            exp_annotations:
              summary: The cluster has used 80% of its producer names.
              runbook_url: docs/operating/runbooks/topics.md#25-producer-names-run-out

  - name: backups that stop until an operator ends them, others that one node misses, and one by hand
    interval: 1m
    input_series:
      - series: 'seriatim_backup_overdue_seconds{job="seriatim", instance="1", location="s3://b/shop"}'
        values: "0x4 60+60x5 stale"
      - series: 'seriatim_backup_overdue_seconds{job="seriatim", instance="2", location="s3://b/shop"}'
        values: "0x4 60+60x5 stale"
      - series: 'seriatim_backup_overdue_seconds{job="seriatim", instance="1", location="/backups"}'
        values: "0x15"
      - series: 'seriatim_backup_overdue_seconds{job="seriatim", instance="2", location="/backups"}'
        values: "60+60x15"
      - series: 'seriatim_backup_last_success_timestamp_seconds{job="seriatim", instance="1", location="/once"}'
        values: "1x15"
    alert_rule_test:
      - { alertname: SeriatimBackupOverdue, eval_time: 4m, exp_alerts: [] }
      - alertname: SeriatimBackupOverdue
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, location: "s3://b/shop" }
            exp_annotations:
              summary: The backup to s3://b/shop is overdue.
              runbook_url: docs/operating/runbooks/disks.md#32-a-backup-is-overdue
      - { alertname: SeriatimBackupOverdue, eval_time: 13m, exp_alerts: [] }

  - name: PostgreSQL outboxes with each cause, a node that is cut off, and a short delay
    interval: 1m
    input_series:
      - series: 'seriatim_postgres_outbox_late{job="seriatim", instance="1", outbox="a", id="0a", cause="stopped-group"}'
        values: "0x2 1x4 0x3"
      - series: 'seriatim_postgres_outbox_late{job="seriatim", instance="2", outbox="a", id="0a", cause="stopped-group"}'
        values: "0x2 1x4 0x3"
      - series: 'seriatim_postgres_outbox_late{job="seriatim", instance="3", outbox="a", id="0a", cause="stopped-group"}'
        values: "0x11"
      - series: 'seriatim_postgres_outbox_late{job="seriatim", instance="1", outbox="a", id="0a", cause="no-relay"}'
        values: "0x11"
      - series: 'seriatim_postgres_outbox_late{job="seriatim", instance="2", outbox="a", id="0a", cause="no-relay"}'
        values: "0x11"
      - series: 'seriatim_postgres_outbox_late{job="seriatim", instance="3", outbox="a", id="0a", cause="no-relay"}'
        values: "1x11"
      - series: 'seriatim_postgres_outbox_late{job="seriatim", instance="1", outbox="b", id="0b", cause="no-relay"}'
        values: "0x2 1x4 stale"
      - series: 'seriatim_postgres_outbox_late{job="seriatim", instance="1", outbox="c", id="0c", cause="no-database"}'
        values: "0x2 1x4 0x3"
      - series: 'seriatim_postgres_outbox_late{job="seriatim", instance="1", outbox="d", id="0d", cause="slow"}'
        values: "0x2 1x4 0x3"
      - series: 'seriatim_postgres_outbox_late{job="seriatim", instance="1", outbox="f", id="0f", cause="slow"}'
        values: "0 0 1 0x8"
    alert_rule_test:
      - { alertname: SeriatimPostgresOutboxLate, eval_time: 2m, exp_alerts: [] }
      - alertname: SeriatimPostgresOutboxLate
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, job: seriatim, outbox: a, id: 0a, cause: stopped-group }
            exp_annotations:
              summary: PostgreSQL outbox a (0a) has a stopped group.
              description: "`seriatim doctor` has the details, and says what to do."
              runbook_url: docs/operating/runbooks/topics.md#35-a-postgresql-outbox-is-late
          - exp_labels: { severity: warning, job: seriatim, outbox: b, id: 0b, cause: no-relay }
            exp_annotations:
              summary: PostgreSQL outbox b (0b) has no relay that reports.
              description: "`seriatim doctor` has the details, and says what to do."
              runbook_url: docs/operating/runbooks/topics.md#35-a-postgresql-outbox-is-late
          - exp_labels: { severity: warning, job: seriatim, outbox: c, id: 0c, cause: no-database }
            exp_annotations:
              summary: PostgreSQL outbox c (0c) has a relay that can't use its database.
              description: "`seriatim doctor` has the details, and says what to do."
              runbook_url: docs/operating/runbooks/topics.md#35-a-postgresql-outbox-is-late
          - exp_labels: { severity: warning, job: seriatim, outbox: d, id: 0d, cause: slow }
            exp_annotations:
              summary: PostgreSQL outbox d (0d) is behind.
              description: "`seriatim doctor` has the details, and says what to do."
              runbook_url: docs/operating/runbooks/topics.md#35-a-postgresql-outbox-is-late
      - { alertname: SeriatimPostgresOutboxLate, eval_time: 9m, exp_alerts: [] }
