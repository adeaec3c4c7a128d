// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The finding. */
public final class Finding {
  private final seriatim.proto.v1.Finding wire;

  Finding(seriatim.proto.v1.Finding wire) {
    this.wire = wire;
  }

  /** True: messages are refused now, or can't be read. */
  public boolean critical() {
    return wire.getCritical();
  }

  /** What is wrong and what to do, for people. */
  public String problem() {
    return wire.getProblem();
  }

  /** The advice. */
  public String advice() {
    return wire.getAdvice();
  }

  /** Number of the runbook in docs/operating/runbooks.md. */
  public int runbook() {
    return wire.getRunbook();
  }

  /** Empty: it concerns the whole cluster. */
  public String topic() {
    return wire.getTopic();
  }

  /** Empty: it concerns no single subscription. */
  public String subscription() {
    return wire.getSubscription();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Finding that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("Finding", wire);
  }
}
