package seriatim.driver;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.type.TypeFactory;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import seriatim.client.Producer;
import seriatim.client.SendRequest;
import seriatim.client.SeriatimClient;
import seriatim.client.Topic;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;

/** A value or a risk of test/conformance/values, with the serde of its declared type. */
record Sample(Object literal, Serde<Box<?>> serde) {
  record Box<T>(T cargo) {}

  /** Equals a value of any type that prints exactly these digits. */
  record Digits(String text) {}

  record Item(String sku, int count) {}

  record Renamed(@JsonProperty("order-id") String orderId) {}

  enum Status {
    OPEN,
    PAID
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Card.class, name = "card"),
    @JsonSubTypes.Type(value = Transfer.class, name = "transfer")
  })
  sealed interface Payment {}

  record Card(String last4) implements Payment {}

  record Transfer(String iban) implements Payment {}

  static Sample named(String name) {
    return switch (name) {
      case "text-empty" -> of("");
      case "text-unicode" -> of("Zoë 東京 😀");
      case "text-escapes" -> of("a\"b\\c\n\t<&>");
      case "text-of-digits" -> of("007");
      case "text-like-a-time" -> of("2026-03-01T12:00:00+02:00");
      case "text-secret", "secret" -> of("hunter2");
      case "false" -> of(false);
      case "zero" -> of(0);
      case "int32-lowest" -> of(Integer.MIN_VALUE);
      case "int64-safe" -> of(9007199254740991L);
      case "int64-id" -> of(1234567890123456789L);
      case "int64-negative" -> of(-9007199254740993L);
      case "int64-highest" -> of(Long.MAX_VALUE);
      case "float-sum" -> of(0.1 + 0.2);
      case "float-whole" -> of(3.0);
      case "float-small" -> of(1e-7);
      case "float-large" -> of(1e21);
      case "float-tenth" -> of(0.1);
      case "float-huge" -> of(2e23);
      case "decimal-price" -> of(new BigDecimal("19.99"));
      case "decimal-zeros" -> of(new BigDecimal("-100.50"));
      case "decimal-long" -> of(new BigDecimal("1234567890.123456789012"));
      case "time-utc" -> of(Instant.parse("2026-03-01T10:00:00Z"));
      case "time-millis" -> of(Instant.parse("2026-03-01T10:00:00.123Z"));
      case "time-micros" -> of(OffsetDateTime.parse("2026-03-01T10:00:00.123456Z"));
      case "time-nanos", "nanos-as-instant" -> of(Instant.parse("2026-03-01T10:00:00.123456789Z"));
      case "time-offset" -> of(OffsetDateTime.parse("2026-03-01T12:00:00+05:30"));
      case "time-null", "null-as-instant" -> of(null, Instant.class);
      case "date" -> of(LocalDate.of(2024, 2, 29));
      case "date-null" -> of(null, LocalDate.class);
      case "uuid" -> of(UUID.fromString("123e4567-e89b-42d3-a456-426614174000"));
      case "enum" -> of(Status.PAID);
      case "optional-absent" -> of(Optional.empty(), Optional.class, String.class);
      case "optional-zero" -> of(Optional.of(0), Optional.class, Integer.class);
      case "list" -> of(List.of(3, 1, 2, 1), List.class, Integer.class);
      case "list-empty" -> of(List.of(), List.class, String.class);
      case "list-unset" -> of(null, List.class, String.class);
      case "list-with-null" -> of(Arrays.asList(1, null, 3), List.class, Integer.class);
      case "list-of-records" ->
          of(List.of(new Item("a", 1), new Item("b", 2)), List.class, Item.class);
      case "set" -> of(Set.of("apple", "fig", "pear"), Set.class, String.class);
      case "map" -> of(Map.of("", 0, "a.b", 1, "ü", 2), Map.class, String.class, Integer.class);
      case "map-empty" -> of(Map.of(), Map.class, String.class, Integer.class);
      case "map-unset" -> of(null, Map.class, String.class, Integer.class);
      case "map-by-number" ->
          of(Map.of(1, "one", 20, "twenty"), Map.class, Integer.class, String.class);
      case "record" -> of(new Item("a", 1));
      case "record-renamed" -> of(new Renamed("o-17"));
      case "union-first" -> of(new Card("4242"), Payment.class);
      case "union-second" -> of(new Transfer("DE02"), Payment.class);
      case "untyped" ->
          of(Map.of("a", Arrays.asList(1, 2.5, "x", true, null), "b", Map.of()), Object.class);
      case "int64-as-float" -> of(new Digits("1234567890123456789"), Double.class);
      case "int64-as-untyped" -> of(new Digits("1234567890123456789"), Object.class);
      case "decimal-as-float" -> of(new Digits("1234567890.123456789012"), Double.class);
      case "micros-as-instant" -> of(Instant.parse("2026-03-01T10:00:00.123456Z"));
      case "offset-as-instant" -> of(Instant.parse("2026-03-01T06:30:00Z"));
      case "float-like-an-id" -> of(1.2345678901234568e18);
      case "float-nan" -> of(Double.NaN);
      case "text-broken" -> of("😀".substring(0, 1));
      default -> throw new IllegalArgumentException("no value " + name);
    };
  }

  Map<String, ?> write(Producer producer, Command command) {
    producer
        .send(
            SendRequest.of(
                new Topic<>(command.topic(), serde), command.group(), new Box<>(literal)))
        .join();
    return Map.of();
  }

  Map<String, ?> read(SeriatimClient client, Command command) {
    try (var reader =
        client
            .reader(new Topic<>(command.topic(), serde))
            .group(command.group())
            .untilEnd()
            .open()) {
      Object read = reader.stream().toList().get(0).value().cargo();
      return Map.of("equal", matches(read), "shown", String.valueOf(read));
    }
  }

  private boolean matches(Object read) {
    if (literal == null) {
      return read == null || List.of().equals(read) || Map.of().equals(read);
    }
    return literal.equals(literal instanceof Digits ? new Digits(String.valueOf(read)) : read);
  }

  private static Sample of(Object literal) {
    return of(literal, literal.getClass());
  }

  private static Sample of(Object literal, Class<?> type, Class<?>... parameters) {
    TypeFactory types = TypeFactory.defaultInstance();
    var box =
        new TypeReference<Box<?>>() {
          @Override
          public Type getType() {
            return types.constructParametricType(
                Box.class, types.constructParametricType(type, parameters));
          }
        };
    return new Sample(literal, JsonSerde.of(box));
  }
}
