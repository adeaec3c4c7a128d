package shop;

import com.fasterxml.jackson.annotation.JsonInclude;

/** The reply to a request. */
@JsonInclude(JsonInclude.Include.NON_NULL)
record Answer(boolean ok, Long number, Order.Status status, String why) {
  static Answer accepted(long number, Order.Status status) {
    return new Answer(true, number, status, null);
  }

  static Answer refused(String why) {
    return new Answer(false, null, null, why);
  }
}
