package seriatim.client;

/** Names a group in the cluster. */
record GroupKey(String topic, String group) {}
