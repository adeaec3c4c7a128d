package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import java.io.IOException;

/** Refuses NaN and infinity. JSON has neither, so Jackson would write a text instead. */
final class FiniteNumbers extends JsonGeneratorDelegate {
  FiniteNumbers(JsonGenerator out) {
    super(out, false);
  }

  @Override
  public void writeNumber(double number) throws IOException {
    requireFinite(number);
    super.writeNumber(number);
  }

  @Override
  public void writeNumber(float number) throws IOException {
    requireFinite(number);
    super.writeNumber(number);
  }

  @Override
  public void writeArray(double[] numbers, int offset, int length) throws IOException {
    for (int i = offset; i < offset + length; i++) {
      requireFinite(numbers[i]);
    }
    super.writeArray(numbers, offset, length);
  }

  private static void requireFinite(double number) throws IOException {
    if (!Double.isFinite(number)) {
      throw new InexactValue("JSON has no NaN or infinity; use null or a text");
    }
  }
}
