package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.node.DoubleNode;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;

class JsonSerdeTest {
  record Order(String item, int cents) {
    Order {
      if (cents < 0) {
        throw new IllegalStateException("no refunds");
      }
    }
  }

  record Id(@JsonFormat(shape = JsonFormat.Shape.STRING) long value) {}

  record Sparse(@JsonInclude(JsonInclude.Include.NON_DEFAULT) int count) {}

  record Secret(@JsonDeserialize(using = KeyService.class) String text) {}

  static final class KeyService extends JsonDeserializer<String> {
    @Override
    public String deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      throw parser.getText().equals("later")
          ? new PostponeException(Duration.ofSeconds(1), "busy")
          : new IllegalStateException("away");
    }
  }

  @Test
  void changesNoValueAndNamesTheField() {
    assertTrue(refusal("{'item':'mug','cents':14.99}").contains("field cents"));
    assertTrue(refusal("{'item':'mug','cents':null}").contains("field cents"));
    assertTrue(refusal("{'item':'mug','cents':'14'}").contains("field cents"));
    assertTrue(refusal("{'item':'mug'}").contains("field cents"));
    assertTrue(refusal("{'item':5,'cents':14}").contains("field item"));
    assertEquals(14.0, read(Double.class, "14"));
  }

  @Test
  void refusesInvalidUtf8AndNamesTheField() throws IOException {
    Serde<Order> orders = JsonSerde.of(Order.class);
    for (String bytes : List.of("\377", "\300\257", "\340\200\257", "\355\240\200", "\303")) {
      byte[] json =
          ("{\"item\":\"" + bytes + "\",\"cents\":1}").getBytes(StandardCharsets.ISO_8859_1);
      String text = assertThrows(IOException.class, () -> orders.deserialize(json)).getMessage();
      assertTrue(text.contains("field item"), text);
    }
    byte[] wide = "{\"item\":\"é\",\"cents\":1}".getBytes(StandardCharsets.UTF_16);
    assertEquals(new Order("é", 1), orders.deserialize(wide));
  }

  @Test
  void keepsTheTextOfAConstructor() {
    assertTrue(refusal("{'item':'mug','cents':-1}").contains("no refunds"));
  }

  @Test
  void keepsThePassingErrorsOfAFieldsDeserializer() {
    assertThrows(PostponeException.class, () -> read(Secret.class, "{'text':'later'}"));
    assertThrows(IllegalStateException.class, () -> read(Secret.class, "{'text':''}"));
  }

  @Test
  void writesAValueWhileItsDeserializerIsAway() {
    Serde<Secret> secrets = JsonSerde.of(Secret.class);
    assertEquals("{\"text\":\"later\"}", Message.of(secrets, new Secret("later")).text());
    assertEquals("{\"text\":\"now\"}", Message.of(secrets, new Secret("now")).text());
  }

  @Test
  void writesOnlyFiniteNumbers() {
    Serde<Object> any = JsonSerde.of(Object.class);
    assertThrows(SeriatimException.class, () -> Message.of(any, List.of(Double.NaN)));
    assertThrows(SeriatimException.class, () -> Message.of(any, Float.POSITIVE_INFINITY));
    assertEquals("[0.1,0.1]", Message.of(any, List.of(0.1, 0.1f)).text());
  }

  @Test
  void writesOnlyFiniteNumbersInArraysAndTrees() {
    Serde<Object> any = JsonSerde.of(Object.class);
    for (Object value :
        List.of(
            new double[] {1, Double.NaN},
            new float[] {Float.NaN},
            DoubleNode.valueOf(Double.NaN))) {
      assertThrows(SeriatimException.class, () -> Message.of(any, value));
    }
    assertEquals("[0.1]", Message.of(any, new double[] {0.1}).text());
  }

  @Test
  void writesOnlyWhatItCanReadBack() {
    Serde<Sparse> sparse = JsonSerde.of(Sparse.class);
    assertThrows(SeriatimException.class, () -> Message.of(sparse, new Sparse(0)));
    assertEquals(new Sparse(1), Message.of(sparse, new Sparse(1)).decode(sparse));
  }

  @Test
  void readsALongFromATextOfDigits() {
    Serde<Id> ids = JsonSerde.of(Id.class);
    assertEquals(new Id(Long.MIN_VALUE), Message.of(ids, new Id(Long.MIN_VALUE)).decode(ids));
    assertEquals(9007199254740993L, read(Long.class, "'9007199254740993'"));
    assertEquals(BigInteger.TEN.pow(20), read(BigInteger.class, "'100000000000000000000'"));
    assertArrayEquals(new long[] {1, -2}, read(long[].class, "[1,'-2']"));
    for (String other :
        List.of("''", "'null'", "'007'", "' 7'", "'1.5'", "'9223372036854775808'")) {
      assertThrows(SeriatimException.class, () -> read(Long.class, other), other);
      assertThrows(SeriatimException.class, () -> read(long[].class, "[" + other + "]"), other);
    }
  }

  @Test
  void readsADecimalFromText() {
    assertEquals(new BigDecimal("12.50"), read(BigDecimal.class, "'12.50'"));
  }

  private static String refusal(String json) {
    return assertThrows(SeriatimException.class, () -> read(Order.class, json)).getMessage();
  }

  private static <T> T read(Class<T> type, String json) {
    return Message.of(json.replace("'", "\"")).decode(JsonSerde.of(type));
  }
}
