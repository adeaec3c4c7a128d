package shop;

import com.fasterxml.jackson.annotation.JsonProperty;

/** What the shop sells. */
enum Item {
  @JsonProperty("coffee")
  COFFEE(900),
  @JsonProperty("mug")
  MUG(1400),
  @JsonProperty("grinder")
  GRINDER(4900);

  final int cents;

  Item(int cents) {
    this.cents = cents;
  }
}
