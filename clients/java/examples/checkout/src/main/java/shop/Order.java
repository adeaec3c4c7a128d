package shop;

import com.fasterxml.jackson.annotation.JsonProperty;

/** An order. Its number is the sequence of the message that placed it. */
record Order(long number, Item item, String note, int cents) {
  enum Status {
    @JsonProperty("placed")
    PLACED,
    @JsonProperty("paid")
    PAID,
    @JsonProperty("expired")
    EXPIRED
  }
}
