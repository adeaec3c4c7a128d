// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Instant;
import java.util.Optional;

/** The repair info. */
public final class RepairInfo {
  private final seriatim.proto.v1.RepairInfo wire;

  RepairInfo(seriatim.proto.v1.RepairInfo wire) {
    this.wire = wire;
  }

  /** The id. */
  public long id() {
    return wire.getId();
  }

  /** The topic. */
  public String topic() {
    return wire.getTopic();
  }

  /** The subscription. */
  public String subscription() {
    return wire.getSubscription();
  }

  /** Id and text of the cause. */
  public String cause() {
    return wire.getCause();
  }

  /** The text. */
  public String text() {
    return wire.getText();
  }

  /** The resolution. */
  public GroupResolution resolution() {
    return GroupResolution.of(wire.getResolutionValue());
  }

  /** Open: running, paused. Ended: done, cancelled, stopped (by itself, because groups failed). */
  public String state() {
    return wire.getState();
  }

  /** What it waits for, or why it stopped. For people. */
  public String note() {
    return wire.getNote();
  }

  /** The groups. */
  public int groups() {
    return wire.getGroups();
  }

  /** Groups that have settled what waited in them, or its first 10 messages. */
  public int succeeded() {
    return wire.getSucceeded();
  }

  /** Groups that were parked again before that. In the trial, one failure is enough. */
  public int failed() {
    return wire.getFailed();
  }

  /** Groups whose turn has come, and whose result is not known. */
  public int pending() {
    return wire.getPending();
  }

  /** The trial. */
  public int trial() {
    return wire.getTrial();
  }

  /** The groups per second. */
  public int groupsPerSecond() {
    return wire.getGroupsPerSecond();
  }

  /** The who. */
  public String who() {
    return wire.getWho();
  }

  /** The why. */
  public String why() {
    return wire.getWhy();
  }

  /** When it started. */
  public Optional<Instant> started() {
    return WireValues.instant(wire.getStartedMs());
  }

  /** As in StartRepairRequest. */
  public boolean retrying() {
    return wire.getRetrying();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RepairInfo that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("RepairInfo", wire);
  }
}
