package seriatim.client;

import java.util.Comparator;

/**
 * Tells a newer lease of a group from an older one. Store it with your data, and refuse a write
 * with a lower token.
 *
 * @param generation rises with each reset of the subscription
 * @param routeEpoch rises with each move of the group
 * @param epoch rises with each new leader of the partition
 * @param counter rises with each lease
 */
public record LeaseToken(long generation, long routeEpoch, long epoch, long counter)
    implements Comparable<LeaseToken> {
  private static final Comparator<LeaseToken> ORDER =
      Comparator.comparingLong(LeaseToken::generation)
          .thenComparingLong(LeaseToken::routeEpoch)
          .thenComparingLong(LeaseToken::epoch)
          .thenComparingLong(LeaseToken::counter);

  @Override
  public int compareTo(LeaseToken other) {
    return ORDER.compare(this, other);
  }
}
