package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.Collections;
import java.util.Currency;
import java.util.Date;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TimeZone;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;

class JsonValuesTest {
  enum Size {
    S,
    M,
    L,
    XL,
    XXL
  }

  record Shirt(Size size) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
  @JsonSubTypes(@JsonSubTypes.Type(value = Exact.class, name = "exact"))
  sealed interface Tagged {}

  record Exact(BigDecimal decimal, JsonNode tree) implements Tagged {}

  record All(
      long id,
      double ratio,
      float share,
      Object any,
      String text,
      OffsetDateTime at,
      Optional<Duration> pause,
      Set<Tagged> parts,
      Map<Currency, BigInteger> sums) {}

  record Cart(List<String> items, Map<String, Integer> counts) {
    Cart {
      items = List.copyOf(items);
      counts = Map.copyOf(counts);
    }
  }

  record Loose(List<String> items, JsonNode tree) {}

  record Annotated(
      @JsonInclude(JsonInclude.Include.NON_EMPTY) Set<String> none,
      @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME) Set<Shirt> shirts,
      @JsonFormat(pattern = "dd.MM.yyyy") LocalDate day) {}

  record Lossy(
      Double id,
      Float share,
      double[] row,
      Map<String, List<Double>> named,
      LocalDateTime local,
      Date date,
      LocalDate day) {}

  static class Base {
    public int n;
  }

  static final class Derived extends Base {
    public int more;
  }

  static final class Order {
    @JsonIgnoreProperties("order")
    public final Set<Line> lines = new HashSet<>();
  }

  static final class Line {
    public Order order;
    int writes;

    public int getCount() {
      writes++;
      return 1;
    }
  }

  private static final String DIGITS = "1.123456789012345670";
  private static final Serde<Object> ANY = JsonSerde.of(Object.class);

  @Test
  void readsRandomValuesAsTheyWereWritten() {
    Serde<All> serde = JsonSerde.of(All.class);
    for (int seed = 0; seed < 300; seed++) {
      var random = new Random(seed);
      var decimal = new BigDecimal(new BigInteger(100, random).setBit(100), random.nextInt(1, 40));
      var value =
          new All(
              random.nextLong(),
              Math.scalb(random.nextGaussian(), random.nextInt(-1000, 1000)),
              random.nextFloat(),
              List.of(Math.scalb(random.nextGaussian(), random.nextInt(-80, 80)), random.nextInt()),
              new String(random.ints(8, 0, 1 << random.nextInt(5, 20)).toArray(), 0, 8),
              Instant.ofEpochSecond(random.nextInt(), random.nextInt())
                  .atOffset(ZoneOffset.ofTotalSeconds(900 * random.nextInt(-48, 49))),
              Optional.of(Duration.ofNanos(random.nextLong()))
                  .filter(pause -> random.nextBoolean()),
              Set.of(new Exact(decimal, DecimalNode.valueOf(decimal))),
              Map.of(
                  Currency.getInstance("EUR"),
                  new BigInteger(80, random),
                  Currency.getInstance("JPY"),
                  BigInteger.ZERO));
      Message message = Message.of(serde, value);
      assertEquals(value, message.decode(serde), "seed " + seed);
      assertEquals(message, Message.of(serde, message.decode(serde)), "seed " + seed);
    }
  }

  @Test
  void keepsDigitsThatComeBeforeATag() {
    String members = "'decimal':" + DIGITS + ",'tree':[" + DIGITS + "]";
    assertEquals(
        "{'type':'exact'," + members + "}",
        write(read(Tagged.class, "{" + members + ",'type':'exact'}")));
    assertEquals(DoubleNode.valueOf(2.5), read(JsonNode.class, "2.5"));
  }

  @Test
  void refusesWhatAFieldCannotHold() {
    Map.of(
            "{'id':9007199254740993}",
            "id",
            "{'id':0.12345678901234567}",
            "id",
            "{'id':1e400}",
            "id",
            "{'share':0.123456789}",
            "share",
            "{'share':16777217}",
            "share",
            "{'row':[1,1e-400]}",
            "row.1",
            "{'named':{'123456':[" + DIGITS + "]}}",
            "named.*.0",
            "{'date':'2027-01-01T00:00:00.123456Z'}",
            "date",
            "{'day':'2027-01-01T00:00:00.5'}",
            "day",
            "{'local':'2027-01-01T12:00:00Z'}",
            "local")
        .forEach((json, path) -> assertRefused(path, () -> read(Lossy.class, json)));
  }

  @Test
  void readsWhatAFieldCanHoldInAnySpelling() {
    record Patterned(
        @JsonFormat(pattern = "dd.MM.yyyy") Date date,
        @JsonFormat(pattern = "yyyy-MM-dd'T'HH:mm'Z'") LocalDateTime local) {}
    assertEquals(
        "{'date':'02.01.2027','local':'2027-01-02T03:04Z'}",
        write(read(Patterned.class, "{'date':'02.01.2027','local':'2027-01-02T03:04Z'}")));
    for (String number :
        List.of(
            "1e21",
            "1e23",
            "0.10000000000000001",
            "5.684341886080802e-14",
            "5e-324",
            "-0.0",
            "1.500000000000000000000")) {
      assertEquals(Double.valueOf(number), read(Double.class, number));
    }
    assertEquals(0.1f, read(Float.class, "0.10000000149011612"));
    Lossy times =
        read(
            Lossy.class,
            "{'date':'1970-01-01T00:00:00.123000Z','day':'1970-01-01T00:00:00','other':"
                + DIGITS
                + "}");
    assertEquals(new Date(123), times.date);
    assertEquals(LocalDate.EPOCH, times.day);
  }

  @Test
  void keepsTheDigitsOfAnUntypedNumber() {
    assertEquals(
        Map.of("a", List.of(0.1, new BigDecimal(DIGITS))),
        read(Object.class, "{'a':[0.10000000000000001," + DIGITS + "]}"));
    assertEquals(new BigDecimal(DIGITS), read(Number.class, DIGITS));
  }

  @Test
  void refusesToWriteWhatWouldComeBackChanged() {
    record Box(Object v) {}
    var boxes = JsonSerde.of(Box.class);
    for (Object value :
        List.of(
            ZonedDateTime.parse("2027-01-01T00:00:00+01:00[Europe/Paris]"),
            Calendar.getInstance(TimeZone.getTimeZone("Asia/Tokyo")),
            Timestamp.from(Instant.ofEpochSecond(0, 123456)),
            Double.NaN)) {
      assertRefused("v.*", () -> Message.of(boxes, new Box(Map.of("123456", value))));
    }
    String text =
        assertThrows(
                SeriatimException.class, () -> Message.of(JsonSerde.of(Base.class), new Derived()))
            .getMessage();
    assertTrue(text.contains("field more of the subclass"), text);
    assertEquals("{\"n\":0}", Message.of(JsonSerde.of(Base.class), new Base() {}).text());
  }

  /** The repeat of a send with an id needs the same bytes in each release. */
  @Test
  void writesTheBytesOfEarlierReleases() {
    var value =
        new All(
            9007199254740993L,
            1e21,
            0.1f,
            Map.of("b", new BigDecimal(DIGITS), "a", List.of(1L, 2.0, new byte[] {-56})),
            "Zoë\n😀",
            OffsetDateTime.parse("2027-01-01T12:00:00.123456+05:30"),
            Optional.of(Duration.ofMillis(1500)),
            Set.of(new Exact(new BigDecimal("100.50"), null), new Exact(BigDecimal.ONE, null)),
            Map.of(
                Currency.getInstance("JPY"),
                BigInteger.TEN,
                Currency.getInstance("EUR"),
                BigInteger.ONE));
    assertEquals(
        "{'id':9007199254740993,'ratio':1.0E21,'share':0.1,"
            + "'any':{'a':[1,2.0,'yA=='],'b':1.123456789012345670},'text':'Zoë\\n\\uD83D\\uDE00',"
            + "'at':'2027-01-01T12:00:00.123456+05:30','pause':1.500000000,"
            + "'parts':[{'type':'exact','decimal':1,'tree':null},"
            + "{'type':'exact','decimal':100.50,'tree':null}],'sums':{'EUR':1,'JPY':10}}",
        Message.of(JsonSerde.of(All.class), value).text().replace("\"", "'"));
  }

  @Test
  void readsAnUnsetCollectionAsEmptyWhereNullWouldFail() {
    assertEquals(new Cart(List.of(), Map.of()), read(Cart.class, "{'items':null}"));
    assertEquals(List.of(), read(List.class, "null"));
    assertEquals(Map.of(), read(Map.class, "null"));
    assertEquals(new Loose(null, null), read(Loose.class, "{}"));
    assertThrows(SeriatimException.class, () -> read(Cart.class, "{'items':[null]}"));
  }

  @Test
  void refusesAnUnsetCollectionThatAConstructorChecks() {
    record Checked(List<String> copied, List<String> required, List<String> named) {
      Checked {
        copied = copied.stream().sorted().toList();
        Objects.requireNonNull(required);
        Objects.requireNonNull(named, "named");
      }
    }
    assertEquals(List.of(), read(Checked.class, "{'required':[],'named':[]}").copied());
    for (String json : List.of("{'copied':[],'named':[]}", "{'copied':[],'required':[]}", "{}")) {
      assertThrows(SeriatimException.class, () -> read(Checked.class, json), json);
    }
  }

  @Test
  void readsAWholeNumberInAnySpelling() {
    assertEquals(3, read(Integer.class, "3.0"));
    assertEquals(9007199254740993L, read(Long.class, "9007199254740993.0"));
    assertEquals(BigInteger.TEN.pow(21), read(BigInteger.class, "1e+21"));
    for (String other : List.of("3.5", "1e10", "1e999999999", "1e-999999999")) {
      assertThrows(SeriatimException.class, () -> read(Integer.class, other), other);
    }
  }

  @Test
  void sortsTheSetsWhoseOrderVariesByProcess() {
    for (int seed = 0; seed < 50; seed++) {
      List<String> texts =
          new Random(seed).ints(2 + seed).mapToObj(Integer::toString).sorted().toList();
      assertEquals(write(texts), write(Set.copyOf(texts)), "seed " + seed);
      assertEquals(
          write(texts), write(Collections.unmodifiableSet(Set.copyOf(texts))), "seed " + seed);
    }
    assertEquals("['a','b','m','z']", write(Map.of("z", 1, "m", 1, "b", 1, "a", 1).keySet()));
    assertEquals("[['a','z'],['b','c']]", write(Set.of(Set.of("c", "b"), Set.of("z", "a"))));
    assertEquals(write(Size.values()), write(new HashSet<>(List.of(Size.values()))));
    var shirts = Stream.of(Size.L, Size.M, Size.S, Size.XL, Size.XXL).map(Shirt::new).toList();
    assertEquals(write(shirts), write(new HashSet<>(shirts)));
  }

  @Test
  void keepsTheOrderOfAllOtherSets() {
    var texts = List.of("pear", "fig", "apple", "kiwi");
    for (Set<?> set :
        List.<Set<?>>of(
            new HashSet<>(texts),
            new LinkedHashSet<>(texts),
            new TreeSet<>(texts).descendingSet(),
            EnumSet.allOf(Size.class))) {
      assertEquals(write(List.copyOf(set)), write(set));
      assertEquals(write(List.copyOf(set)), write(Collections.unmodifiableSet(set)));
    }
  }

  @Test
  void keepsTheOrderOfALibrarysSetBehindAWrapper() {
    var struct = Struct.newBuilder();
    List.of("pear", "fig", "apple")
        .forEach(key -> struct.putFields(key, Value.getDefaultInstance()));
    assertEquals("['pear','fig','apple']", write(struct.build().getFieldsMap().keySet()));
  }

  @Test
  void sortsItemsThatReferBackToTheirSetWithOneKeyEach() {
    var order = new Order();
    for (int i = 0; i < 3; i++) {
      var line = new Line();
      line.order = order;
      order.lines.add(line);
    }
    assertEquals("{'lines':[{'count':1},{'count':1},{'count':1}]}", write(order));
    order.lines.forEach(line -> assertEquals(2, line.writes));
  }

  @Test
  void followsTheAnnotationsOfAField() {
    var value = new Annotated(Set.of(), Set.of(new Shirt(Size.M)), LocalDate.of(2027, 1, 2));
    String json = "{'shirts':[{'@type':'Shirt','size':'M'}],'day':'02.01.2027'}";
    assertEquals(json, write(value));
    assertEquals(json, write(read(Annotated.class, json)));
  }

  @Test
  void refusesAByteThatWouldWrap() {
    record Levels(byte plain, Byte boxed, Map<Byte, Integer> counts, byte[] row) {}
    Levels read =
        read(
            Levels.class,
            "{'plain':127,'boxed':-128,'counts':{'127':1,'-128':1},'row':[127,-128]}");
    assertEquals(-128, read.row()[1]);
    assertEquals(-56, read(Levels.class, "{'plain':0,'row':'yA=='}").row()[0]);
    Map.of(
            "{'plain':200}",
            "plain",
            "{'boxed':128}",
            "boxed",
            "{'counts':{'200':1}}",
            "counts",
            "{'row':[1,200]}",
            "row.1")
        .forEach((json, path) -> assertRefused(path, () -> read(Levels.class, json)));
  }

  @Test
  void refusesMillisecondsThatWouldBeReadAsSeconds() {
    record Stamps(
        Instant at,
        OffsetDateTime text,
        @JsonFormat(without = JsonFormat.Feature.READ_DATE_TIMESTAMPS_AS_NANOSECONDS)
            Instant millis) {}
    Stamps right = read(Stamps.class, "{'at':1704067200,'millis':1704067200000}");
    assertEquals(right.at(), right.millis());
    assertRefused("at", () -> read(Stamps.class, "{'at':1704067200000}"));
    assertRefused("text", () -> read(Stamps.class, "{'text':'1704067200000'}"));
  }

  private static void assertRefused(String path, Executable call) {
    String text = assertThrows(SeriatimException.class, call, path).getMessage();
    assertTrue(text.startsWith("INVALID_MESSAGE") && text.contains(", field " + path + ": "), text);
    assertFalse(text.contains("123456"), text);
  }

  private static String write(Object value) {
    return Message.of(ANY, value).text().replace("\"", "'");
  }

  private static <T> T read(Class<T> type, String json) {
    return Message.of(json.replace("'", "\"")).decode(JsonSerde.of(type));
  }
}
