package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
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
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Makes Jackson read a value exactly, or else refuse it. */
final class ReadRules extends BeanDeserializerModifier {
  private static final long serialVersionUID = 1L;

  /** A short text such as 1e999999999 must not become a huge integer. */
  private static final int INTEGER_DIGITS_MAX = 309;

  private static final Pattern DIGITS = Pattern.compile("0|-?[1-9]\\d*");
  private static final Pattern TIME_OF_DAY = Pattern.compile("\\dT[0:.]*[1-9]");
  private static final Pattern BELOW_MILLISECOND = Pattern.compile(":\\d\\d\\.\\d{3}0*[1-9]");

  private static final Set<Class<?>> SHORT_INTEGERS =
      Set.of(short.class, Short.class, int.class, Integer.class);
  private static final Set<Class<?>> LONG_INTEGERS =
      Set.of(long.class, Long.class, long[].class, BigInteger.class);
  private static final Set<Class<?>> INEXACT_NUMBERS =
      Set.of(
          float.class,
          Float.class,
          float[].class,
          double.class,
          Double.class,
          double[].class,
          byte.class,
          Byte.class,
          byte[].class);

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
    return isOfJackson && type.hasRawClass(Byte.class) ? signedKeys(own) : own;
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
    if (SHORT_INTEGERS.contains(type)) {
      return (parser, context, property) -> asInteger(parser);
    }
    if (LONG_INTEGERS.contains(type)) {
      return (parser, context, property) -> asInteger(onlyDigits(parser));
    }
    if (INEXACT_NUMBERS.contains(type)) {
      return (parser, context, property) -> new CheckedNumbers(parser);
    }
    if (type == Object.class || type == Number.class) {
      return ExactDecimals::prepare;
    }
    if (type == Instant.class || type == OffsetDateTime.class || type == ZonedDateTime.class) {
      return new EpochSeconds(type);
    }
    if (type == LocalDate.class
        || type == LocalDateTime.class
        || Date.class.isAssignableFrom(type)
        || Calendar.class.isAssignableFrom(type)) {
      return (parser, context, property) -> {
        if (parser.hasToken(JsonToken.VALUE_STRING)
            && cutsTime(type, parser.getText(), context, property)) {
          throw new InexactValue("a part of the time would be lost; declare an OffsetDateTime");
        }
        return parser;
      };
    }
    return null;
  }

  private static boolean cutsTime(
      Class<?> type, String text, DeserializationContext context, BeanProperty property) {
    if (type != LocalDateTime.class) {
      return (type == LocalDate.class ? TIME_OF_DAY : BELOW_MILLISECOND).matcher(text).find();
    }
    // A pattern can end with the letter Z. Then the type writes it again.
    return text.endsWith("Z") && !Formats.of(type, context, property).getPattern().endsWith("'Z'");
  }

  private static KeyDeserializer signedKeys(KeyDeserializer own) {
    return new KeyDeserializer() {
      @Override
      public Object deserializeKey(String text, DeserializationContext context) throws IOException {
        Object key = own.deserializeKey(text, context);
        if (key instanceof Byte number && number < 0 && !text.startsWith("-")) {
          throw new InexactValue("a key above 127 would become negative; declare an Integer");
        }
        return key;
      }
    };
  }

  /** Jackson would also take texts such as "007" and "null" for a number. */
  private static JsonParser onlyDigits(JsonParser parser) {
    if (!parser.hasToken(JsonToken.VALUE_STRING) && !parser.hasToken(JsonToken.START_ARRAY)) {
      return parser;
    }
    return new JsonParserDelegate(parser) {
      @Override
      public String getText() throws IOException {
        String text = super.getText();
        if (hasToken(JsonToken.VALUE_STRING) && !DIGITS.matcher(text).matches()) {
          throw new InexactValue("the text is no plain integer; declare a String");
        }
        return text;
      }
    };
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
