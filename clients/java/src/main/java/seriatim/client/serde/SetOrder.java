package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializerProvider;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.Spliterator;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Sorts the sets whose order differs between processes. All others keep their order, because the
 * repeat of a send with an id must have the same bytes in every release.
 */
final class SetOrder {
  /** Sorting serializes the items, and these can refer back to their set. */
  private static final int DEPTH_MAX = 3;

  /** A spliterator tells the kind of a set, also through a wrapper. */
  private static final Class<?> PLAIN = Set.of(1, 2, 3).spliterator().getClass();

  private static final Set<Class<?>> HASHED =
      Set.of(
          new HashSet<>().spliterator().getClass(),
          ConcurrentHashMap.newKeySet().spliterator().getClass());

  /** The sets of {@code Set.of} and {@code Map.of}, which each JVM shuffles, and their wrapper. */
  private static final List<Class<?>> SHUFFLED =
      List.of(
          Set.of(1, 2).getClass(),
          Set.of(1, 2, 3).getClass(),
          Map.of(1, 1, 2, 2).keySet().getClass(),
          Collections.unmodifiableSet(new HashSet<>()).getClass());

  /** The accessors of the objects that a record's generated hash code depends on. */
  private static final ClassValue<List<Method>> HASHED_PARTS =
      new ClassValue<>() {
        @Override
        protected List<Method> computeValue(Class<?> type) {
          boolean isGenerated =
              type.isRecord()
                  && Stream.of(type.getMethods())
                      .anyMatch(
                          method ->
                              method.getName().equals("hashCode")
                                  && Modifier.isFinal(method.getModifiers()));
          return !isGenerated
              ? List.of()
              : Stream.of(type.getRecordComponents())
                  .filter(part -> !part.getType().isPrimitive() && part.getType() != String.class)
                  .map(RecordComponent::getAccessor)
                  .filter(Method::trySetAccessible)
                  .toList();
        }
      };

  private record Keyed(String key, Object item) {}

  private SetOrder() {}

  static Collection<?> stable(Set<?> set, JsonGenerator out, SerializerProvider context)
      throws IOException {
    if (set.size() < 2 || !variesByProcess(set)) {
      return set;
    }
    int depth = context.getAttribute(SetOrder.class) instanceof Integer outer ? outer : 0;
    var items = new ArrayList<Keyed>(set.size());
    for (Object item : set) {
      if (item instanceof Enum<?> constant) {
        // This is the order of an EnumSet, which a wrapper can hide.
        items.add(new Keyed((char) constant.ordinal() + constant.name(), item));
      } else if (item instanceof String text) {
        items.add(new Keyed("'" + text, item));
      } else if (item == null || item instanceof Number) {
        items.add(new Keyed(String.valueOf(item), item));
      } else if (depth < DEPTH_MAX
          && out.getCodec() instanceof ObjectMapper mapper
          && !context.findValueSerializer(item.getClass(), null).usesObjectId()) {
        items.add(
            new Keyed(keyOf(item, mapper.writer().withAttribute(SetOrder.class, depth + 1)), item));
      } else {
        return set;
      }
    }
    return items.stream().sorted(Comparator.comparing(Keyed::key)).map(Keyed::item).toList();
  }

  private static String keyOf(Object item, ObjectWriter writer) {
    try {
      return writer.writeValueAsString(item) + item.getClass().getName();
    } catch (JsonProcessingException needsTheSerializerOfItsField) {
      return item.toString();
    }
  }

  private static boolean variesByProcess(Set<?> set) {
    Spliterator<?> kind = set.spliterator();
    if (HASHED.contains(kind.getClass())) {
      return hashesByIdentity(set);
    }
    return kind.getClass() == PLAIN
        && !kind.hasCharacteristics(Spliterator.ORDERED)
        && SHUFFLED.contains(set.getClass());
  }

  private static boolean hashesByIdentity(Object value) {
    if (value == null || value instanceof String || value instanceof Number) {
      return false;
    }
    if (value instanceof Collection<?> items) {
      return items.stream().anyMatch(SetOrder::hashesByIdentity);
    }
    if (value instanceof Map<?, ?> map) {
      return hashesByIdentity(map.keySet()) || hashesByIdentity(map.values());
    }
    if (value instanceof Optional<?> optional) {
      return hashesByIdentity(optional.orElse(null));
    }
    if (!(value instanceof Record)) {
      return value.hashCode() == System.identityHashCode(value);
    }
    try {
      for (Method part : HASHED_PARTS.get(value.getClass())) {
        if (hashesByIdentity(part.invoke(value))) {
          return true;
        }
      }
      return false;
    } catch (ReflectiveOperationException unreadable) {
      return false;
    }
  }
}
