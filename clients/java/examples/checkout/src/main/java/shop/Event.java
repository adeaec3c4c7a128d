package shop;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.Objects;

/** The messages of a customer's group. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
@JsonSubTypes({
  @JsonSubTypes.Type(value = Event.Place.class, name = "place"),
  @JsonSubTypes.Type(value = Event.Pay.class, name = "pay"),
  @JsonSubTypes.Type(value = Event.Expire.class, name = "expire"),
  @JsonSubTypes.Type(value = Event.Update.class, name = "update")
})
sealed interface Event {
  /** From the web server. */
  record Place(Item item, String note) implements Event {
    public Place {
      note = Objects.requireNonNullElse(note, "");
      if (item == null || note.length() > 200) {
        throw new IllegalArgumentException("give an item, and a note of up to 200 characters");
      }
    }
  }

  /** From the web server. */
  record Pay(long number) implements Event {}

  /** From the timer. */
  record Expire(long number) implements Event {}

  /** From the step, for the page. */
  record Update(Order order, Order.Status status, long spentCents) implements Event {}
}
