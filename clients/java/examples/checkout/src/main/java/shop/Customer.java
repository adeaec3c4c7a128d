package shop;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The state of a customer's group. */
record Customer(List<Order> open, long spentCents) {
  static final Customer NEW = new Customer(List.of(), 0);

  Optional<Order> find(long number) {
    return open.stream().filter(order -> order.number() == number).findAny();
  }

  Customer with(Order order) {
    return new Customer(Stream.concat(open.stream(), Stream.of(order)).toList(), spentCents);
  }

  Customer without(Order order, int paidCents) {
    return new Customer(
        open.stream().filter(other -> !other.equals(order)).toList(), spentCents + paidCents);
  }
}
