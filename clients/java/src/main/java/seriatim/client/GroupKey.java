package seriatim.client;

import java.io.Serializable;

/** Names a group in the cluster. */
record GroupKey(String topic, String group) implements Serializable {}
