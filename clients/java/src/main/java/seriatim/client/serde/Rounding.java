package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/** Tells whether a binary floating-point type changes the number at a parser's token. */
enum Rounding {
  /** The number may be a decimal, so each digit counts. */
  UNTYPED(15, 15),
  DOUBLE(15, 17),
  FLOAT(7, 9);

  /** Numbers with at most so many digits pass without the slow comparison. */
  private final int integerDigits;

  private final int fractionDigits;

  Rounding(int integerDigits, int fractionDigits) {
    this.integerDigits = integerDigits;
    this.fractionDigits = fractionDigits;
  }

  boolean changes(JsonParser parser, double read) throws IOException {
    int digitsMax = parser.hasToken(JsonToken.VALUE_NUMBER_INT) ? integerDigits : fractionDigits;
    boolean isInRange = read != 0 && Double.isFinite(read);
    if (isInRange && parser.getTextLength() <= digitsMax) {
      return false;
    }
    String text = parser.getText();
    int digits = significantDigits(text);
    if (!isInRange) {
      return digits > 0;
    }
    if (digits <= digitsMax) {
      return false;
    }
    String written = this == FLOAT ? Float.toString((float) read) : Double.toString(read);
    if (written.equals(text)) {
      return false;
    }
    var given = new BigDecimal(text);
    // Languages print the same double with different numbers of digits.
    boolean isOtherPrint =
        digits <= DOUBLE.fractionDigits
            && new BigDecimal(read)
                    .round(new MathContext(digits, RoundingMode.HALF_EVEN))
                    .compareTo(given)
                == 0;
    return !isOtherPrint && new BigDecimal(written).compareTo(given) != 0;
  }

  private static int significantDigits(String number) {
    int digits = 0;
    for (int at = 0; at < number.length() && number.charAt(at) <= '9'; at++) {
      if (number.charAt(at) >= (digits == 0 ? '1' : '0')) {
        digits++;
      }
    }
    return digits;
  }
}
