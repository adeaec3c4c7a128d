package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.deser.std.JsonNodeDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import java.io.IOException;
import java.math.BigDecimal;

/**
 * Makes a JsonNode, an Object or a Number take a number as a decimal, if a double would round it.
 */
final class ExactDecimals extends JsonParserDelegate {
  private ExactDecimals(JsonParser parser) {
    super(parser);
  }

  static JsonParser prepare(
      JsonParser parser, DeserializationContext context, BeanProperty property) {
    return parser instanceof ExactDecimals ? parser : new ExactDecimals(parser);
  }

  @SuppressWarnings("unchecked")
  static <T extends JsonNode> void addTo(SimpleModule module, Class<T> type) {
    JsonDeserializer<?> exact =
        new PreparingDeserializer(
            JsonNodeDeserializer.getDeserializer(type), ExactDecimals::prepare, null);
    module.addDeserializer(type, (JsonDeserializer<T>) exact);
  }

  @Override
  public NumberTypeFP getNumberTypeFP() throws IOException {
    return needsDecimal() ? NumberTypeFP.BIG_DECIMAL : super.getNumberTypeFP();
  }

  @Override
  public NumberType getNumberType() throws IOException {
    return needsDecimal() ? NumberType.BIG_DECIMAL : super.getNumberType();
  }

  @Override
  public Number getNumberValue() throws IOException {
    return needsDecimal() ? getDecimalValue() : super.getNumberValue();
  }

  @Override
  public BigDecimal getDecimalValue() throws IOException {
    return new BigDecimal(getText());
  }

  private boolean needsDecimal() throws IOException {
    return hasToken(JsonToken.VALUE_NUMBER_FLOAT)
        && Rounding.DOUBLE.changes(delegate, getDoubleValue());
  }
}
