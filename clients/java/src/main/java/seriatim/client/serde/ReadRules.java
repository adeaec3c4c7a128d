package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.std.StdKeyDeserializer;
import com.fasterxml.jackson.databind.deser.std.StdValueInstantiator;
import com.fasterxml.jackson.databind.node.BigIntegerNode;
import com.fasterxml.jackson.databind.type.ArrayType;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.Date;
import java.util.Set;
import java.util.stream.Stream;

/** Makes Jackson read a value exactly, or else warn. */
final class ReadRules extends BeanDeserializerModifier {
  private static final long serialVersionUID = 1L;

  /** A short text such as 1e999999999 must not become a huge integer. */
  private static final int INTEGER_DIGITS_MAX = 309;

  private static final Set<Class<?>> INTEGERS =
      Set.of(
          short.class,
          Short.class,
          int.class,
          Integer.class,
          long.class,
          Long.class,
          BigInteger.class);
  private static final Set<Class<?>> FLOATS =
      Set.of(float.class, Float.class, float[].class, double.class, Double.class, double[].class);

  @Override
  public JsonDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription description, JsonDeserializer<?> own) {
    PreparingDeserializer.Rule rule = ruleOf(description.getBeanClass());
    boolean isOfJackson = own.getClass().getName().startsWith("com.fasterxml.");
    return rule == null || !isOfJackson ? own : new PreparingDeserializer(own, rule, null);
  }

  @Override
  public JsonDeserializer<?> modifyArrayDeserializer(
      DeserializationConfig config,
      ArrayType type,
      BeanDescription description,
      JsonDeserializer<?> own) {
    return modifyDeserializer(config, description, own);
  }

  @Override
  public KeyDeserializer modifyKeyDeserializer(
      DeserializationConfig config, JavaType type, KeyDeserializer own) {
    boolean isOfJackson = own.getClass() == StdKeyDeserializer.class;
    return isOfJackson && type.hasRawClass(Byte.class) ? WrappedBytes.watchKeys(own) : own;
  }

  @Override
  public BeanDeserializerBuilder updateBuilder(
      DeserializationConfig config, BeanDescription description, BeanDeserializerBuilder builder) {
    ValueInstantiator own = builder.getValueInstantiator();
    if (own != null
        && own.getClass() == StdValueInstantiator.class
        && own.canCreateFromObjectWith()
        && Stream.of(own.getFromObjectArguments(config))
            .anyMatch(parameter -> parameter.getType().isContainerType())) {
      builder.setValueInstantiator(new EmptyCollections((StdValueInstantiator) own));
    }
    return builder;
  }

  /** Returns null for a type that needs no rule. */
  private static PreparingDeserializer.Rule ruleOf(Class<?> type) {
    if (INTEGERS.contains(type)) {
      return (parser, context, property) -> asInteger(parser);
    }
    if (type == byte.class || type == Byte.class || type == byte[].class) {
      return WrappedBytes::watch;
    }
    if (type == Instant.class || type == OffsetDateTime.class || type == ZonedDateTime.class) {
      return new EpochSeconds(type);
    }
    // An untyped number stays a Double, because programs cast it to that.
    if (FLOATS.contains(type) || type == Object.class || type == Number.class) {
      Rounding rounding = FLOATS.contains(type) ? Rounding.DOUBLE : Rounding.UNTYPED;
      return (parser, context, property) ->
          Losses.areWatched(context) && !(parser instanceof WatchedNumbers)
              ? new WatchedNumbers(parser, rounding, context, property)
              : parser;
    }
    if (type == LocalDate.class
        || type == LocalDateTime.class
        || Date.class.isAssignableFrom(type)
        || Calendar.class.isAssignableFrom(type)) {
      return (parser, context, property) -> {
        if (parser.hasToken(JsonToken.VALUE_STRING) && Losses.cutsTime(type, parser.getText())) {
          Losses.warn(context, property, "a part of a time is lost; declare an OffsetDateTime");
        }
        return parser;
      };
    }
    return null;
  }

  /** JSON has one type of number, so 3.0 and 1e3 are integers. */
  private static JsonParser asInteger(JsonParser parser) throws IOException {
    if (!parser.hasToken(JsonToken.VALUE_NUMBER_FLOAT)) {
      return parser;
    }
    BigDecimal number = parser.getDecimalValue().stripTrailingZeros();
    if (number.scale() > 0 || number.scale() < -INTEGER_DIGITS_MAX) {
      return parser;
    }
    JsonParser integer = BigIntegerNode.valueOf(number.toBigInteger()).traverse();
    integer.nextToken();
    return integer;
  }
}
