// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Duration;

/** The optional values of {@link Admin#previewRetention}. Each has a default. */
public final class PreviewRetentionOptions {
  private final seriatim.proto.v1.PreviewRetentionRequest.Builder wire;

  /** Begins with the defaults. */
  public PreviewRetentionOptions() {
    wire = seriatim.proto.v1.PreviewRetentionRequest.newBuilder();
  }

  /** The topic's limits after the change, as in TopicInfo. 0: no limit. */
  public PreviewRetentionOptions retention(Duration value) {
    wire.setRetentionMs(WireValues.retentionMillis(value));
    return this;
  }

  /** The retention bytes. */
  public PreviewRetentionOptions retentionBytes(long value) {
    wire.setRetentionBytes(WireValues.number(value));
    return this;
  }

  /** A subscription that gives up messages after the change. Unset: none. */
  public PreviewRetentionOptions subscription(String value) {
    wire.setSubscription(WireValues.name(value));
    return this;
  }

  /** The change deletes that subscription, so retention waits for none of its messages. */
  public PreviewRetentionOptions deleted(boolean value) {
    wire.setDeleted(value);
    return this;
  }

  /** The age at which that subscription gives up a message. 0: the topic's retention. */
  public PreviewRetentionOptions expireAfter(Duration value) {
    wire.setExpireAfterMs(WireValues.millis(value));
    return this;
  }

  seriatim.proto.v1.PreviewRetentionRequest.Builder toWire() {
    return wire.clone();
  }
}
