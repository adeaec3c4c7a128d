package seriatim.client;

/**
 * Who sends a run. With the run's sequence, it lets a node recognize a retry.
 *
 * @param featureLevel the cluster's level when it gave the identity; 0 for earlier releases
 */
record Identity(long id, int epoch, int featureLevel) {
  /** Tells whether all nodes know the ids and the ages of runs. */
  boolean hasLevel9() {
    return featureLevel >= 9;
  }
}
