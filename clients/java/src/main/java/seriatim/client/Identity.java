package seriatim.client;

/** Who sends a run. With the run's sequence, it lets a node recognize a retry. */
record Identity(long id, int epoch) {}
