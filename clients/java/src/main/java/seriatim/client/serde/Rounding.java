package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.io.NumberOutput;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/** Tells whether a binary floating-point type changes the number at a parser's token. */
enum Rounding {
  DOUBLE(15, Double.MIN_NORMAL),
  FLOAT(6, Float.MIN_NORMAL);

  /** A double needs no more digits. Before an exponent, Java 17 may print one more. */
  private static final int PRINTED_DIGITS_MAX = 17;

  /** Each normal number with at most so many digits comes back as it was. */
  private final int safeDigits;

  private final double normalMin;

  Rounding(int safeDigits, double normalMin) {
    this.safeDigits = safeDigits;
    this.normalMin = normalMin;
  }

  boolean changes(JsonParser parser, double read) throws IOException {
    boolean isNormal = Double.isFinite(read) && Math.abs(read) >= normalMin;
    if (isNormal && parser.getTextLength() <= safeDigits) {
      return false;
    }
    String text = parser.getText();
    int digits = significantDigits(text);
    if (read == 0 || !Double.isFinite(read)) {
      return digits > 0;
    }
    // Languages, and versions of Java, print the same number with different digits.
    String shortest = print(read, true);
    if (shortest.equals(text)) {
      return false;
    }
    var given = new BigDecimal(text);
    return given.compareTo(new BigDecimal(shortest)) != 0
        && given.compareTo(new BigDecimal(print(read, false))) != 0
        && (digits > PRINTED_DIGITS_MAX + (text.contains("E") ? 1 : 0)
            || given.compareTo(
                    new BigDecimal(read, new MathContext(digits, RoundingMode.HALF_EVEN)))
                != 0);
  }

  private String print(double number, boolean isShortest) {
    return this == FLOAT
        ? NumberOutput.toString((float) number, isShortest)
        : NumberOutput.toString(number, isShortest);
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
