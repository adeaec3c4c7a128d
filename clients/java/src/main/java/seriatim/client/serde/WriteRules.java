package seriatim.client.serde;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.impl.StringCollectionSerializer;
import com.fasterxml.jackson.databind.ser.std.CollectionSerializer;
import com.fasterxml.jackson.databind.ser.std.MapSerializer;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.type.MapType;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.Comparator;
import java.util.Currency;
import java.util.Date;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Makes Jackson write the same bytes in each process, and refuse a time that they would cut. */
final class WriteRules extends BeanSerializerModifier {
  private static final long serialVersionUID = 1L;

  /** Jackson can't sort these keys of a map. Each has a text of its own. */
  private static final Set<Class<?>> UNSORTED_KEYS =
      Set.of(Currency.class, Locale.class, ZoneId.class);

  @Override
  public JsonSerializer<?> modifyCollectionSerializer(
      SerializationConfig config,
      CollectionType type,
      BeanDescription description,
      JsonSerializer<?> own) {
    if (!type.isTypeOrSubTypeOf(Set.class)
        || !(own instanceof CollectionSerializer || own instanceof StringCollectionSerializer)) {
      return own;
    }
    return new PreparingSerializer(
        own, (set, out, context, property) -> SetOrder.stable((Set<?>) set, out, context), null);
  }

  @Override
  public JsonSerializer<?> modifyMapSerializer(
      SerializationConfig config,
      MapType type,
      BeanDescription description,
      JsonSerializer<?> own) {
    if (!UNSORTED_KEYS.contains(type.getKeyType().getRawClass())
        || !(own instanceof MapSerializer)) {
      return own;
    }
    return new PreparingSerializer(
        own, (map, out, context, property) -> sorted((Map<?, ?>) map), null);
  }

  @Override
  public JsonSerializer<?> modifySerializer(
      SerializationConfig config, BeanDescription description, JsonSerializer<?> own) {
    JavaType type = description.getType();
    boolean isTime =
        type.hasRawClass(ZonedDateTime.class)
            || type.isTypeOrSubTypeOf(Calendar.class)
            || type.getRawClass().getName().equals("java.sql.Timestamp");
    return isTime && own.getClass().getName().startsWith("com.fasterxml.")
        ? new PreparingSerializer(own, WriteRules::checkTime, null)
        : own;
  }

  private static Map<?, ?> sorted(Map<?, ?> map) {
    if (map instanceof SortedMap) {
      return map;
    }
    var sorted = new TreeMap<Object, Object>(Comparator.comparing(Objects::toString));
    sorted.putAll(map);
    return sorted.size() == map.size() ? sorted : map;
  }

  private static Object checkTime(
      Object time, JsonGenerator out, SerializerProvider context, BeanProperty property)
      throws InexactValue {
    if (time instanceof ZonedDateTime zoned
        && !zoned.getZone().getRules().isFixedOffset()
        && !writesZone(context, property)) {
      throw new InexactValue(
          "the time would lose its zone; use an OffsetDateTime, with the ZoneId beside it");
    } else if (time instanceof Calendar calendar
            && !calendar.getTimeZone().hasSameRules(context.getTimeZone())
        || time instanceof Date date && date.toInstant().getNano() % 1_000_000 != 0) {
      throw new InexactValue("a part of the time would be lost; declare an OffsetDateTime");
    }
    return time;
  }

  private static boolean writesZone(SerializerProvider context, BeanProperty property) {
    JsonFormat.Value format = Formats.of(ZonedDateTime.class, context, property);
    return format.getPattern().contains("VV")
        || Objects.requireNonNullElse(
            format.getFeature(JsonFormat.Feature.WRITE_DATES_WITH_ZONE_ID),
            context.isEnabled(SerializationFeature.WRITE_DATES_WITH_ZONE_ID));
  }
}
