package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import java.io.IOException;

/** Warns when a deserializer takes a number in a type that rounds it. */
final class WatchedNumbers extends JsonParserDelegate {
  private final Rounding ofDoubles;
  private final DeserializationContext context;
  private final BeanProperty property;

  WatchedNumbers(
      JsonParser parser,
      Rounding ofDoubles,
      DeserializationContext context,
      BeanProperty property) {
    super(parser);
    this.ofDoubles = ofDoubles;
    this.context = context;
    this.property = property;
  }

  @Override
  public double getDoubleValue() throws IOException {
    double number = super.getDoubleValue();
    check(ofDoubles, number);
    return number;
  }

  @Override
  public float getFloatValue() throws IOException {
    float number = super.getFloatValue();
    check(Rounding.FLOAT, number);
    return number;
  }

  @Override
  public Number getNumberValue() throws IOException {
    Number number = super.getNumberValue();
    if (number instanceof Double read) {
      check(ofDoubles, read);
    }
    return number;
  }

  private void check(Rounding rounding, double read) throws IOException {
    if (rounding.changes(delegate, read)) {
      Losses.warn(context, property, "a number is rounded; declare a BigDecimal or a JsonNode");
    }
  }
}
