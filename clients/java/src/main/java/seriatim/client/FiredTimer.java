package seriatim.client;

import java.time.Instant;

/**
 * The timer that has sent a message.
 *
 * @param name the timer's name
 * @param due when the timer was due
 */
public record FiredTimer(String name, Instant due) {}
