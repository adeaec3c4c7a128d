package seriatim.client;

import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** What a reader calls between its messages, on the reading thread. */
record ReadListeners(
    Consumer<ReadReset> onReset, LongConsumer onRemoved, Consumer<String> onPosition) {}
