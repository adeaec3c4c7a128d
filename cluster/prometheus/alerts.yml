# Alert rules for Prometheus. docs/operating/monitoring.md says how to use them.
#
# Each job whose name begins with "seriatim" is one cluster. `runbook_url` is a path in this
# repository. The files *.test.yml test the rules.

groups:
  - name: seriatim-sums
    rules:
      # Bytes per second that a partition takes.
      - record: seriatim:partition_bytes:rate10m
        expr: sum by (job, topic, partition) (rate(seriatim_partition_appended_bytes_total[10m]))
      # Messages that came to a topic in the last 10 minutes.
      - record: seriatim:new_messages:increase10m
        expr: |
          sum by (job, topic) (max by (job, topic, partition) (seriatim_high_watermark))
          - sum by (job, topic) (max by (job, topic, partition) (seriatim_high_watermark offset 10m))
      # The partitions of each topic. While no node of a cluster serves, the last count stays.
      - record: seriatim:partitions:count
        expr: |
          count by (job, topic) (max by (job, topic, partition) (seriatim_partition_leader))
          or (seriatim:partitions:count unless on (job) seriatim_partition_leader) and on (job) up
      # Partitions for which no leader reports. The figures of their subscriptions are unknown.
      - record: seriatim:silent_partitions:count
        expr: |
          seriatim:partitions:count
          - count by (job, topic) (max by (job, topic, partition) (seriatim_is_leader) == 1)
          or seriatim:partitions:count
      # Messages that wait for a subscription, and its parked groups. An incomplete sum is absent.
      - record: seriatim:unsettled:sum
        expr: |
          sum by (job, topic, subscription) (seriatim_subscription_unsettled)
          unless on (job, topic) seriatim:silent_partitions:count > 0
      - record: seriatim:parked_groups:sum
        expr: |
          sum by (job, topic, subscription) (seriatim_parked_groups)
          unless on (job, topic) seriatim:silent_partitions:count > 0
      # The figures for alerts. While a partition is silent, they can rise but not fall. Otherwise
      # an alert would end just because its figure became unknown.
      - record: seriatim:unsettled:last_known
        expr: |
          max by (job, topic, subscription) (
            sum by (job, topic, subscription) (seriatim_subscription_unsettled)
            or label_replace(seriatim:unsettled:last_known, "earlier", "1", "", "")
            and on (job, topic) seriatim:silent_partitions:count > 0
          )
      - record: seriatim:parked_groups:last_known
        expr: |
          max by (job, topic, subscription) (
            sum by (job, topic, subscription) (seriatim_parked_groups)
            or label_replace(seriatim:parked_groups:last_known, "earlier", "1", "", "")
            and on (job, topic) seriatim:silent_partitions:count > 0
          )
      - record: seriatim:retention_overdue:last_known
        expr: |
          max by (job, topic, subscription) (
            sum by (job, topic, subscription) (seriatim_retention_overdue)
            or label_replace(seriatim:retention_overdue:last_known, "earlier", "1", "", "")
            and on (job, topic) seriatim:silent_partitions:count > 0
          )
      - record: seriatim:retention_size_ratio:last_known
        expr: |
          max by (job, topic, subscription) (
            max by (job, topic, subscription) (seriatim_retention_size_ratio)
            or label_replace(seriatim:retention_size_ratio:last_known, "earlier", "1", "", "")
            and on (job, topic) seriatim:silent_partitions:count > 0
          )
      - record: seriatim:backlog_full:last_known
        expr: |
          max by (job, topic, subscription) (
            sum by (job, topic, subscription) (seriatim_backlog_full)
            or label_replace(seriatim:backlog_full:last_known, "earlier", "1", "", "")
            and on (job, topic) seriatim:silent_partitions:count > 0
          )
      - record: seriatim:groups:last_known
        expr: |
          max by (job, topic, subscription, state) (
            sum by (job, topic, subscription, state) (seriatim_subscription_groups)
            or label_replace(seriatim:groups:last_known, "earlier", "1", "", "")
            and on (job, topic) seriatim:silent_partitions:count > 0
          )
      - record: seriatim:oldest_message_seconds:last_known
        expr: |
          max by (job, topic, subscription, state) (
            max by (job, topic, subscription, state) (seriatim_subscription_oldest_message_seconds)
            or label_replace(seriatim:oldest_message_seconds:last_known, "earlier", "1", "", "")
            and on (job, topic) seriatim:silent_partitions:count > 0
          )
      - record: seriatim:stuck_groups:last_known
        expr: |
          max by (job, topic, subscription) (
            sum by (job, topic, subscription) (seriatim_subscription_stuck_groups)
            or label_replace(seriatim:stuck_groups:last_known, "earlier", "1", "", "")
            and on (job, topic) seriatim:silent_partitions:count > 0
          )
      - record: seriatim:consumers:last_known
        expr: |
          max by (job, topic, subscription) (
            max by (job, topic, subscription) (seriatim_subscription_consumers)
            or label_replace(seriatim:consumers:last_known, "earlier", "1", "", "")
            and on (job, topic) seriatim:silent_partitions:count > 0
          )
      # Nodes are scraped at different moments, so two of them can report the same partition.
      - record: seriatim:lost:last_known
        expr: |
          max by (job, topic, subscription) (
            sum by (job, topic, subscription) (seriatim_subscription_lost)
            unless on (job, topic) sum by (job, topic, partition) (seriatim_is_leader) > 1
            or label_replace(seriatim:lost:last_known, "earlier", "1", "", "")
            and on (job, topic) seriatim:silent_partitions:count > 0
          )
      # A leader can also change during a scrape. These two rules remove short peaks and dips.
      - record: seriatim:lost:min2m
        expr: min_over_time(seriatim:lost:last_known[2m])
      - record: seriatim:lost:steady
        expr: max_over_time(seriatim:lost:min2m[10m])

  - name: seriatim-alerts
    rules:
      # A node that can't be asked, or runs without taking part, has no `seriatim_free_bytes`.
      # A restart takes seconds, so 3 minutes leave time for an upgrade.
      - alert: SeriatimNodeDown
        expr: up{job=~"seriatim.*"} unless on (job, instance) seriatim_free_bytes
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.instance }} does not serve.
          runbook_url: docs/operating/runbooks/nodes.md#1-a-node-is-dead

      # Clients notice nothing of a detour, but the cluster now depends on the third node.
      - alert: SeriatimLinkCut
        expr: seriatim_peer_detour > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reaches node {{ $labels.node }} only through node {{ $value }}."
          runbook_url: docs/operating/runbooks/nodes.md#21-a-link-is-cut

      # Another node reaches the peer, so the peer runs, and the fault is in the network.
      - alert: SeriatimLinkCutWithoutDetour
        expr: |
          seriatim_peer_up == 0
          unless seriatim_peer_detour > 0
          unless on (job, instance) seriatim_node_unfit{reason="no-quorum"} == 1
          and on (job, instance) seriatim_free_bytes
          and on (job, node) seriatim_peer_up == 1
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no path to node {{ $labels.node }}, which runs."
          runbook_url: docs/operating/runbooks/nodes.md#21-a-link-is-cut

      # Clients go to other nodes. The range also catches a fault that comes and goes.
      - alert: SeriatimNodeCutOff
        expr: max_over_time(seriatim_node_unfit{reason="no-quorum"}[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.instance }} runs, but most other nodes do not answer it.
          runbook_url: docs/operating/runbooks/nodes.md#21-a-link-is-cut

      - alert: SeriatimDiskStalls
        expr: max_over_time(seriatim_node_unfit{reason="stalled-disk"}[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Writes hang on the disk of node {{ $labels.instance }}.
          runbook_url: docs/operating/runbooks/disks.md#13-a-disk-is-slow

      # When all nodes are dead, none is left to say that a partition has no leader. A node that
      # waits for its peers after a start answers Prometheus, but it does not serve.
      - alert: SeriatimNoQuorum
        expr: |
          count by (job) (up{job=~"seriatim.*"} unless on (job, instance) seriatim_free_bytes)
          >= count by (job) (up{job=~"seriatim.*"}) / 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Cluster {{ $labels.job }} has no quorum. No message is stored.
          runbook_url: docs/operating/runbooks/nodes.md#5-no-quorum

      # An election takes a second, and up to 15 seconds on very slow disks.
      - alert: SeriatimPartitionWithoutLeader
        expr: count by (job, topic) (max by (job, topic, partition) (seriatim_partition_leader) == 0)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Partitions of {{ or $labels.topic `meta` }} without a leader: {{ $value }}."
          runbook_url: docs/operating/runbooks/nodes.md#5-no-quorum

      # A healthy follower lacks only what was written just now, however much that is. So this
      # compares with the log of 5 minutes ago. 10 more minutes leave time for an upgrade.
      - alert: SeriatimReplicaBehind
        expr: |
          count by (job, topic) (
            max by (job, topic, partition, replica) (seriatim_follower_lag)
            > on (job, topic, partition) group_left () (
              max by (job, topic, partition) (seriatim_commit_index)
              - max by (job, topic, partition) (seriatim_commit_index offset 5m)
            )
          )
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Replicas of {{ or $labels.topic `meta` }} that are behind: {{ $value }}."
          runbook_url: docs/operating/runbooks/nodes.md#10-a-replica-is-behind

      # Producers retry while a leader changes. Only failures that go on for 5 minutes count.
      - alert: SeriatimRoutingFailures
        expr: sum by (job, code) (rate(seriatim_unrouted_groups_total[2m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Messages to new groups are refused with {{ $labels.code }}.
          runbook_url: docs/operating/runbooks/topics.md#11-messages-get-no-route

      # A healthy topic swings between 75% and 90%, as idle groups go to sleep. At 100% messages to
      # new and sleeping groups are refused.
      - alert: SeriatimGroupsNearLimit
        expr: |
          sum by (job, topic) (max by (job, topic, partition) (seriatim_partition_loads))
          / max by (job, topic) (seriatim_groups_max) > 0.95
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Topic {{ $labels.topic }} has {{ $value | humanizePercentage }} of the groups that it may
            have awake.
          runbook_url: docs/operating/runbooks/topics.md#8-a-topic-has-too-many-groups

      # A partition takes 1 MiB/s with ease, so below that an uneven load does no harm. 30 minutes
      # leave out bursts of single groups.
      - alert: SeriatimLoadImbalance
        expr: |
          max by (job, topic) (seriatim:partition_bytes:rate10m)
          > 1.5 * avg by (job, topic) (seriatim:partition_bytes:rate10m)
          and sum by (job, topic) (seriatim:partition_bytes:rate10m) > 1048576
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: >-
            One partition of topic {{ $labels.topic }} takes {{ $value | humanize }}B/s, over 1.5 times
            the average.
          runbook_url: docs/operating/runbooks/topics.md#12-a-partition-has-too-much-load

      # Messages wait longer than 10 minutes, and consumers don't catch up. There are two signs.
      - alert: SeriatimSubscriptionBehind
        expr: |
          # An old message waits only for a consumer, and the backlog would last for over an hour.
          seriatim:unsettled:last_known
          and ignoring (state) seriatim:oldest_message_seconds:last_known{state=~"ready|running"} > 600
          and max_over_time(seriatim:unsettled:last_known[5m]) * 13 / 12
          > min_over_time(seriatim:unsettled:last_known[5m] offset 10m)
          or
          # More messages wait than came in 10 minutes, so the oldest waits longer than that.
          seriatim:unsettled:last_known
          > on (job, topic) group_left () seriatim:new_messages:increase10m
          and (
            # The backlog would last for more than an hour. Parked groups cause that too, and have
            # an alert of their own.
            (seriatim:unsettled:last_known * 7 / 6 > seriatim:unsettled:last_known offset 10m)
            unless seriatim:parked_groups:last_known > 0
            or
            # Half of the new messages join the backlog: more than parked groups usually get.
            seriatim:unsettled:last_known - seriatim:unsettled:last_known offset 10m
            > on (job, topic) group_left () seriatim:new_messages:increase10m / 2
          )
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} of topic {{ $labels.topic }} is behind. Messages that
            wait: {{ $value | humanize }}.
          runbook_url: docs/operating/runbooks/topics.md#6-a-consumer-is-stuck

      # Workers that scale from zero have 5 minutes to start.
      - alert: SeriatimNoConsumer
        expr: |
          sum without (state) (seriatim:groups:last_known{state="ready"}) > 0
          and seriatim:consumers:last_known == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} of topic {{ $labels.topic }}
            has no consumer. Ready groups: {{ $value }}.
          runbook_url: docs/operating/runbooks/topics.md#6-a-consumer-is-stuck

      # The node has waited for a lease time already. It reports also while partitions have no leader.
      - alert: SeriatimConsumerFrozen
        expr: max by (job, topic, subscription) (seriatim_subscription_frozen_consumers) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} of topic {{ $labels.topic }}
            has a frozen consumer: it is connected, but does not answer.
          runbook_url: docs/operating/runbooks/topics.md#6-a-consumer-is-stuck

      # The counter leaves out single deaths. Labels have no group names, so `doctor` gives the group.
      - alert: SeriatimConsumersDying
        expr: sum by (job, topic, subscription) (increase(seriatim_subscription_repeated_deaths_total[30m])) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            Consumers of subscription {{ $labels.subscription }} of topic {{ $labels.topic }}
            keep dying or hanging. To see which group they held, run: npx seriatim doctor
          runbook_url: docs/operating/runbooks/topics.md#36-consumers-keep-dying

      # A new leader needs a minute to see that a group is stuck. The range covers that.
      - alert: SeriatimHandlersStuck
        expr: max_over_time(seriatim:stuck_groups:last_known[3m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} of topic {{ $labels.topic }}
            has handlers that hang or run long. Stuck groups: {{ $value }}.
          runbook_url: docs/operating/runbooks/topics.md#6-a-consumer-is-stuck

      # A busy subscription always has some retrying groups. So the age counts, not the number.
      - alert: SeriatimGroupsRetrying
        expr: seriatim:oldest_message_seconds:last_known{state="retrying"} > 120
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} of topic {{ $labels.topic }}
            has groups that keep failing. A message has waited {{ $value | humanizeDuration }}.
          runbook_url: docs/operating/runbooks/topics.md#27-groups-are-retrying

      # Each state has its own alert. The range covers the attempts of a postponed group.
      - alert: SeriatimMessagesWait
        expr: |
          max_over_time(seriatim:oldest_message_seconds:last_known{state=~"paused|postponed|blocked"}[2m])
          > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} of topic {{ $labels.topic }}
            has {{ $labels.state }} groups. A message has waited {{ $value | humanizeDuration }}.
          runbook_url: docs/operating/runbooks/topics.md#29-messages-wait-in-a-group

      # Dead letters leave no backlog. A single one leaves the range before the alert fires.
      - alert: SeriatimDeadLetters
        expr: sum by (job, topic, subscription) (rate(seriatim_subscription_dead_letters_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} of topic {{ $labels.topic }}
            keeps sending dead letters.
          runbook_url: docs/operating/runbooks/topics.md#30-messages-become-dead-letters

      # The count of losses stays until a reset, so only its rise fires.
      - alert: SeriatimMessagesLost
        expr: seriatim:lost:steady - min_over_time(seriatim:lost:steady[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} of topic {{ $labels.topic }}
            has lost messages to retention. In the last hour: {{ $value | humanize }}.
          runbook_url: docs/operating/runbooks/topics.md#28-messages-were-lost

      # A parked group waits until somebody decides, so there is no reason to wait.
      - alert: SeriatimGroupsParked
        expr: seriatim:parked_groups:last_known > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: >-
            Parked groups in subscription {{ $labels.subscription }} of topic {{ $labels.topic }}:
            {{ $value }}.
          runbook_url: docs/operating/runbooks/topics.md#7-a-group-is-parked

      # With a short retention, even messages in work outlast it. So the oldest one must be old too.
      - alert: SeriatimRetentionWaits
        expr: |
          seriatim:retention_overdue:last_known > 0
          and max without (state) (seriatim:oldest_message_seconds:last_known) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} keeps messages of topic {{ $labels.topic }} beyond the
            retention: {{ $value | humanize }}.
          description: >-
            Start its worker, or resolve or resume its groups; `seriatim doctor` says which.
            If nobody needs it: seriatim subscription delete {{ $labels.topic }} {{ $labels.subscription }}
          runbook_url: docs/operating/runbooks/topics.md#34-a-subscription-holds-back-retention

      # At 1, the partition refuses producers.
      - alert: SeriatimWaitingNearSizeLimit
        expr: seriatim:retention_size_ratio:last_known >= 0.5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} holds back {{ $value | humanizePercentage }}
            of the size limit of topic {{ $labels.topic }}.
          description: >-
            Start its worker, or resolve or resume its groups; `seriatim doctor` says which.
            If nobody needs it: seriatim subscription delete {{ $labels.topic }} {{ $labels.subscription }}
          runbook_url: docs/operating/runbooks/topics.md#34-a-subscription-holds-back-retention

      # Slow consumers end the refusals again and again, so the rule looks at the last minutes.
      - alert: SeriatimBacklogFull
        expr: max_over_time(seriatim:backlog_full:last_known[2m]) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: >-
            Topic {{ $labels.topic }} refuses producers, because subscription {{ $labels.subscription }}
            holds back retention.
          description: >-
            Start its worker, or resolve or resume its groups; `seriatim doctor` says which.
            If nobody needs it: seriatim subscription delete {{ $labels.topic }} {{ $labels.subscription }}
          runbook_url: docs/operating/runbooks/topics.md#34-a-subscription-holds-back-retention

      # Good disks need 1 to 20 ms. The average ignores single slow syncs.
      - alert: SeriatimSlowSync
        expr: |
          rate(seriatim_fsync_duration_seconds_sum[5m])
          / rate(seriatim_fsync_duration_seconds_count[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The disk of node {{ $labels.instance }} needs {{ $value | humanizeDuration }} for a sync.
          runbook_url: docs/operating/runbooks/disks.md#13-a-disk-is-slow

      # An hour leaves out bursts, and files that retention removes soon.
      - alert: SeriatimDiskFilling
        expr: predict_linear(seriatim_free_bytes[6h], 6 * 3600) < 536870912
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The disk of node {{ $labels.instance }} will be full in less than 6 hours.
          runbook_url: docs/operating/runbooks/disks.md#2-a-disk-is-full

      # 512 MiB is the default of `freeSpace.produceBytesMin`. Change both together.
      - alert: SeriatimDiskFull
        expr: seriatim_free_bytes < 536870912
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The disk of node {{ $labels.instance }} is full. The node takes no more messages.
          runbook_url: docs/operating/runbooks/disks.md#2-a-disk-is-full

      # Refusals lower the pressure for a moment, so the rule looks at the last minutes.
      - alert: SeriatimMemoryShort
        expr: max_over_time(seriatim_memory_pressure[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.instance }} is near its memory budget. It slows down or refuses sends.
          runbook_url: docs/operating/runbooks/nodes.md#26-memory-is-short

      # An upgrade starts each node once, and a second try is no loop yet.
      - alert: SeriatimRestartLoop
        expr: changes(process_start_time_seconds{job=~"seriatim.*"}[15m]) > 2
        labels: { severity: critical }
        annotations:
          summary: Node {{ $labels.instance }} restarted {{ $value }} times in 15 minutes.
          runbook_url: docs/operating/runbooks/nodes.md#14-a-node-restarts-again-and-again

      # Only nodes with TLS have this metric.
      - alert: SeriatimCertificateExpiring
        expr: seriatim_certificate_remaining_seconds < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: The certificate of node {{ $labels.instance }} has less than 14 days left.
          runbook_url: docs/operating/runbooks/nodes.md#15-a-certificate-expires-soon

      - alert: SeriatimAuthorityExpiring
        expr: seriatim_authority_remaining_seconds < 90 * 86400
        labels: { severity: warning }
        annotations:
          summary: The certificate authority of node {{ $labels.instance }} has less than 90 days left.
          runbook_url: docs/operating/runbooks/nodes.md#15-a-certificate-expires-soon

      - alert: SeriatimClientCertificateExpiring
        expr: min by (job, identity) (seriatim_client_certificate_remaining_seconds) < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: The certificate of client {{ $labels.identity }} has less than 14 days left.
          runbook_url: docs/operating/runbooks/nodes.md#15-a-certificate-expires-soon

      - alert: SeriatimSqsCertificateExpiring
        expr: sqs_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: The certificate of the SQS endpoint {{ $labels.instance }} has less than 14 days left.
          runbook_url: docs/operating/runbooks/nodes.md#15-a-certificate-expires-soon

      - alert: SeriatimCredentialsRefused
        expr: seriatim_credentials_refused > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.instance }} refuses its new credentials, and might not start again.
          runbook_url: docs/operating/runbooks/nodes.md#33-a-renewal-is-not-finished

      - alert: SeriatimRenewalUnfinished
        expr: seriatim_next_secrets > 0
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.instance }} has accepted an old and a new secret for a day.
          runbook_url: docs/operating/runbooks/nodes.md#33-a-renewal-is-not-finished

      - alert: SeriatimClockWrong
        expr: >-
          abs(seriatim_clock_offset_seconds) > 10
          or seriatim_clock_disputed == 1
          or seriatim_clock_jump_seconds != 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.instance }} sees a wrong clock. Messages may stay longer than their retention.
          runbook_url: docs/operating/runbooks/nodes.md#18-a-clock-is-wrong

      # One long stall leaves the range before the alert fires.
      - alert: SeriatimEventLoopStalls
        expr: rate(seriatim_stall_seconds_total[5m]) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.instance }} stalls again and again. Kind of work: {{ $labels.kind }}."
          runbook_url: docs/operating/runbooks/nodes.md#23-a-node-stalls

      # A replica that is behind still has timers that have fired, so the lowest value counts. Held
      # timers count too, so that nobody forgets to release them.
      - alert: SeriatimTimersOverdue
        expr: max by (job, topic) (min by (job, topic, partition) (seriatim_timer_overdue_seconds)) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A timer of topic {{ $labels.topic }} has been due for {{ $value | humanizeDuration }}.
          runbook_url: docs/operating/runbooks/topics.md#19-timers-are-overdue

      # A burst fills an outbox only for a moment.
      - alert: SeriatimOutboxBlocked
        expr: sum by (job, topic, subscription) (seriatim_outbox_blocked) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} of topic {{ $labels.topic }} can't send its emits.
            Partitions that deliver nothing: {{ $value }}.
          runbook_url: docs/operating/runbooks/topics.md#20-an-outbox-is-blocked

      - alert: SeriatimEmitsStuck
        expr: sum by (job, topic, subscription) (seriatim_outbox_stuck_groups) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} of topic {{ $labels.topic }} can't send some emits.
            Groups that wait: {{ $value }}.
          runbook_url: docs/operating/runbooks/topics.md#20-an-outbox-is-blocked

      - alert: SeriatimIdsHeld
        expr: max by (job, topic, subscription) (seriatim_held_ids_ratio) >= 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} of topic {{ $labels.topic }} holds ids:
            {{ $value | humanizePercentage }} of the limit.
          runbook_url: docs/operating/runbooks/topics.md#24-a-subscription-holds-ids

      - alert: SeriatimProducerNamesRunOut
        expr: max by (job) (seriatim_producer_names_ratio) >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The cluster has used {{ $value | humanizePercentage }} of its producer names.
          runbook_url: docs/operating/runbooks/topics.md#25-producer-names-run-out

      # A node that is cut off hears of no backup, so the best informed node counts.
      - alert: SeriatimBackupOverdue
        expr: min by (job, location) (seriatim_backup_overdue_seconds) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The backup to {{ $labels.location }} is overdue.
          runbook_url: docs/operating/runbooks/disks.md#32-a-backup-is-overdue

      # The node has waited for a minute already. One that is cut off hears no report, so most decide.
      - alert: SeriatimPostgresOutboxLate
        expr: avg by (job, outbox, id, cause) (seriatim_postgres_outbox_late) > 0.5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: >-
            PostgreSQL outbox {{ $labels.outbox }} ({{ $labels.id }})
            {{ if eq $labels.cause "no-relay" }}has no relay that reports
            {{- else if eq $labels.cause "no-database" }}has a relay that can't use its database
            {{- else if eq $labels.cause "stopped-group" }}has a stopped group
            {{- else }}is behind{{ end }}.
          description: "`seriatim doctor` has the details, and says what to do."
          runbook_url: docs/operating/runbooks/topics.md#35-a-postgresql-outbox-is-late
