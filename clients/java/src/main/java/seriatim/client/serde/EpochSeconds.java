package seriatim.client.serde;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import java.io.IOException;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Refuses a number that Jackson takes for seconds since 1970, but that must have a smaller unit.
 */
record EpochSeconds(Class<?> type) implements PreparingDeserializer.Rule {
  /** As seconds, this is in the year 5138. As milliseconds, it is in 1973. */
  private static final double SECONDS_MAX = 1e11;

  private static final Pattern NUMBER = Pattern.compile("-?\\d+(\\.\\d+)?");
  private static final DeserializationFeature AS_SECONDS =
      DeserializationFeature.READ_DATE_TIMESTAMPS_AS_NANOSECONDS;

  @Override
  public JsonParser prepare(
      JsonParser parser, DeserializationContext context, BeanProperty property) throws IOException {
    if (isNumber(parser)
        && Math.abs(Double.parseDouble(parser.getText())) >= SECONDS_MAX
        && readsSeconds(parser, context, property)) {
      throw new InexactValue(
          "a time that looks like milliseconds would be read as seconds; declare a long");
    }
    return parser;
  }

  private static boolean isNumber(JsonParser parser) throws IOException {
    if (parser.hasToken(JsonToken.VALUE_STRING)) {
      String text = parser.getText();
      return text.indexOf(':') < 0 && NUMBER.matcher(text).matches();
    }
    return parser.hasToken(JsonToken.VALUE_NUMBER_INT)
        || parser.hasToken(JsonToken.VALUE_NUMBER_FLOAT);
  }

  private boolean readsSeconds(
      JsonParser parser, DeserializationContext context, BeanProperty property) throws IOException {
    JsonFormat.Value format = Formats.of(type, context, property);
    if (parser.hasToken(JsonToken.VALUE_STRING) && format.hasPattern()) {
      return false;
    }
    if (parser.hasToken(JsonToken.VALUE_NUMBER_FLOAT) || parser.getText().contains(".")) {
      return true;
    }
    // Not every version of Jackson has this feature for a field.
    return Stream.of(JsonFormat.Feature.values())
        .filter(feature -> feature.name().equals(AS_SECONDS.name()))
        .map(format::getFeature)
        .filter(Objects::nonNull)
        .findAny()
        .orElse(context.isEnabled(AS_SECONDS));
  }
}
