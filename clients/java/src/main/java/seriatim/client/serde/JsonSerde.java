package seriatim.client.serde;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.type.LogicalType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;

/** Creates serdes for JSON. Add {@code com.fasterxml.jackson.core:jackson-databind} to use them. */
public final class JsonSerde {
  private static final ObjectMapper MAPPER = newMapper();

  private JsonSerde() {}

  /**
   * Returns the serde of a class. It ignores unknown fields, and finds Jackson's modules. It
   * refuses a value of another type, a record that lacks a primitive field, NaN, infinity, and a
   * number or time that its field would change. It reads back what it writes, so a value that it
   * can't read is never stored.
   */
  public static <T> Serde<T> of(Class<T> type) {
    return of(type, MAPPER);
  }

  /** Returns the serde of a generic type. */
  public static <T> Serde<T> of(TypeReference<T> type) {
    return of(type, MAPPER);
  }

  /** Returns the serde of a class, with your own mapper. It refuses NaN and infinity too. */
  public static <T> Serde<T> of(Class<T> type, ObjectMapper mapper) {
    return new JacksonSerde<>(type, mapper);
  }

  /** Returns the serde of a generic type, with your own mapper. It refuses NaN and infinity too. */
  public static <T> Serde<T> of(TypeReference<T> type, ObjectMapper mapper) {
    return new JacksonSerde<>(type.getType(), mapper);
  }

  /**
   * Does what {@code of} does.
   *
   * @deprecated Each serde keeps the unknown fields of a state.
   */
  @Deprecated
  public static <T> Serde<T> keepUnknownFields(Class<T> type) {
    return of(type);
  }

  /**
   * Does what {@code of} does.
   *
   * @deprecated Each serde keeps the unknown fields of a state.
   */
  @Deprecated
  public static <T> Serde<T> keepUnknownFields(TypeReference<T> type) {
    return of(type);
  }

  /**
   * Does what {@code of} does.
   *
   * @deprecated Each serde keeps the unknown fields of a state.
   */
  @Deprecated
  public static <T> Serde<T> keepUnknownFields(Class<T> type, ObjectMapper mapper) {
    return of(type, mapper);
  }

  /**
   * Does what {@code of} does.
   *
   * @deprecated Each serde keeps the unknown fields of a state.
   */
  @Deprecated
  public static <T> Serde<T> keepUnknownFields(TypeReference<T> type, ObjectMapper mapper) {
    return of(type, mapper);
  }

  /** Returns a new mapper with the settings of {@link #of(Class)}, as the start for your own. */
  public static ObjectMapper newMapper() {
    var rules =
        new SimpleModule(JsonSerde.class.getName())
            .setDeserializerModifier(new ReadRules())
            .setSerializerModifier(new WriteRules());
    ExactDecimals.addTo(rules, JsonNode.class);
    ExactDecimals.addTo(rules, ObjectNode.class);
    ExactDecimals.addTo(rules, ArrayNode.class);
    ObjectMapper mapper =
        new ObjectMapper()
            .findAndRegisterModules()
            .registerModule(rules)
            .setNodeFactory(new JsonNodeFactory(true))
            .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
            // A newer producer may add fields.
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
            .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
            // The repeat of a send with an id must have the same bytes, also in another process.
            .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS);
    mapper
        .coercionConfigFor(LogicalType.Textual)
        .setCoercion(CoercionInputShape.Integer, CoercionAction.Fail)
        .setCoercion(CoercionInputShape.Float, CoercionAction.Fail)
        .setCoercion(CoercionInputShape.Boolean, CoercionAction.Fail);
    for (LogicalType type : List.of(LogicalType.Integer, LogicalType.Float, LogicalType.Boolean)) {
      mapper.coercionConfigFor(type).setCoercion(CoercionInputShape.String, CoercionAction.Fail);
    }
    // Other languages write these as text, to keep their digits.
    for (Class<?> type : List.of(BigDecimal.class, BigInteger.class, Long.class, long.class)) {
      mapper
          .coercionConfigFor(type)
          .setCoercion(CoercionInputShape.String, CoercionAction.TryConvert);
    }
    return mapper;
  }
}
