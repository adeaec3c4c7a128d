// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;

/** The settings of a topic, as for {@link Admin#createTopic}. Each has a default. */
public final class TopicSettings {
  final Set<String> changed = new LinkedHashSet<>();
  private final seriatim.proto.v1.CreateTopicRequest.Builder wire;

  /** Begins with the defaults. */
  public TopicSettings() {
    wire = seriatim.proto.v1.CreateTopicRequest.newBuilder();
  }

  /** 1 to 1,024: INVALID_PARTITION_COUNT. 0: 8. */
  public TopicSettings partitions(int value) {
    wire.setPartitions(WireValues.number(value));
    changed.add("partitions");
    return this;
  }

  /**
   * Copies of each partition, 1 to the number of nodes: INVALID_REPLICA_COUNT. 0: 3, or fewer if
   * the cluster has fewer nodes. A message is acknowledged when a majority of them has it.
   */
  public TopicSettings replicas(int value) {
    wire.setReplicas(WireValues.number(value));
    changed.add("replicas");
    return this;
  }

  /** The time after which records are removed; 0: never. */
  public TopicSettings retention(Duration value) {
    wire.setRetentionMs(WireValues.retentionMillis(value));
    changed.add("retention_ms");
    return this;
  }

  /** Bytes kept per partition. Above this size the oldest segments are removed; 0: no limit. */
  public TopicSettings retentionBytes(long value) {
    wire.setRetentionBytes(WireValues.number(value));
    changed.add("retention_bytes");
    return this;
  }

  /**
   * Maximum number of message groups that are awake; 0: 2,000,000. Further groups are refused with
   * TOO_MANY_GROUPS. From 90 % of this number on, the groups that are idle longest go to sleep
   * early, after at least 2 s. In a topic with a size limit or a retention under 10 minutes, they
   * wait at least 10 minutes, or {@code groupTtl} if that is shorter.
   */
  public TopicSettings groupsMax(long value) {
    wire.setGroupsMax(WireValues.number(value));
    changed.add("groups_max");
    return this;
  }

  /**
   * The time without a new message after which a group leaves memory, unless a subscription needs
   * it; 0: 24 hours. - While any of its messages is stored, the group sleeps. Its next message
   * wakes it and continues its sequence, in the same partition and route epoch. - When retention
   * has removed its messages, the group ends. Its next message starts again at sequence 1, in a
   * higher route epoch.
   */
  public TopicSettings groupTtl(Duration value) {
    wire.setGroupTtlMs(WireValues.millis(value));
    changed.add("group_ttl_ms");
    return this;
  }

  /** The time between two searches for such groups; 0: 30 minutes. */
  public TopicSettings cleanupInterval(Duration value) {
    wire.setCleanupIntervalMs(WireValues.millis(value));
    changed.add("cleanup_interval_ms");
    return this;
  }

  /**
   * True: hot groups move by themselves, and new groups go to the partitions with the least
   * traffic. So all partitions get about the same load. False: groups stay where they are.
   */
  public TopicSettings autoBalance(boolean value) {
    wire.setAutoBalance(value ? 1 : 0);
    changed.add("auto_balance");
    return this;
  }

  /**
   * True: timers do not fire. They can still be set and cancelled. False: they fire when they are
   * due.
   */
  public TopicSettings holdTimers(boolean value) {
    wire.setHoldTimers(value ? 1 : 0);
    changed.add("hold_timers");
    return this;
  }

  /**
   * The time for which the topic remembers the id of a send, and the reply to a call; 0: 10
   * minutes.
   */
  public TopicSettings idWindow(Duration value) {
    wire.setIdWindowMs(WireValues.millis(value));
    changed.add("id_window_ms");
    return this;
  }

  /**
   * True: the nodes compress new batches where that saves space. False: messages are stored as they
   * are.
   */
  public TopicSettings compress(boolean value) {
    wire.setCompress(value ? 1 : 0);
    changed.add("compress");
    return this;
  }

  seriatim.proto.v1.CreateTopicRequest.Builder toWire() {
    return wire.clone();
  }
}
