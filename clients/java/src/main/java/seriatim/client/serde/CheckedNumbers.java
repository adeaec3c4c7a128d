package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import java.io.IOException;

/** Refuses a number that a double, a float or a byte would change. */
final class CheckedNumbers extends JsonParserDelegate {
  private static final String ROUNDED = "the number would be rounded; declare a BigDecimal";

  CheckedNumbers(JsonParser parser) {
    super(parser);
  }

  @Override
  public double getDoubleValue() throws IOException {
    double number = super.getDoubleValue();
    if (Rounding.DOUBLE.changes(delegate, number)) {
      throw new InexactValue(ROUNDED);
    }
    return number;
  }

  @Override
  public float getFloatValue() throws IOException {
    float number = super.getFloatValue();
    if (Rounding.FLOAT.changes(delegate, number)) {
      throw new InexactValue(ROUNDED);
    }
    return number;
  }

  /** Jackson takes 128 to 255 for an unsigned byte. It refuses larger numbers. */
  @Override
  public byte getByteValue() throws IOException {
    byte number = super.getByteValue();
    if (number != getIntValue()) {
      throw new InexactValue("a byte above 127 would become negative; declare an int");
    }
    return number;
  }
}
