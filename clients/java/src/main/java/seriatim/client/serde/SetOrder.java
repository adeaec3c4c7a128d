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
  /** Sorting serializes the items, and these can lead to further sets. */
  private static final int DEPTH_MAX = 3;

  /** A spliterator tells the kind of a set, also through a wrapper. */
  private static final Class<?> PLAIN = Set.of(1, 2, 3).spliterator().getClass();

  private static final Set<Class<?>> HASHED =
      Set.of(
          new HashSet<>().spliterator().getClass(),
          ConcurrentHashMap.newKeySet().spliterator().getClass());

  /** The sets of {@code Set.of}, which each JVM shuffles. */
  private static final List<Class<?>> SHUFFLED =
      List.of(Set.of(1, 2).getClass(), Set.of(1, 2, 3).getClass());

  /** These can show a shuffled set or map, but also one with a stable order. */
  private static final List<Class<?>> VIEWS =
      List.of(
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
    List<?> outer = context.getAttribute(SetOrder.class) instanceof List<?> path ? path : List.of();
    if (outer.stream().anyMatch(set::contains)) {
      // An item's sort key has led back to its set. Each further round would multiply the work.
      return List.of();
    }
    var items = new ArrayList<Keyed>(set.size());
    for (Object item : set) {
      if (item instanceof Enum<?> constant) {
        // This is the order of an EnumSet.
        items.add(new Keyed((char) constant.ordinal() + constant.name(), item));
      } else if (item instanceof String text) {
        items.add(new Keyed("'" + text, item));
      } else if (item == null || item instanceof Number) {
        items.add(new Keyed(String.valueOf(item), item));
      } else if (outer.size() < DEPTH_MAX
          && out.getCodec() instanceof ObjectMapper mapper
          && !context.findValueSerializer(item.getClass(), null).usesObjectId()) {
        var inner = new ArrayList<Object>(outer);
        inner.add(item);
        items.add(
            new Keyed(keyOf(item, mapper.writer().withAttribute(SetOrder.class, inner)), item));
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
        && (SHUFFLED.contains(set.getClass())
            || VIEWS.contains(set.getClass()) && refusesNull(set));
  }

  /** Tells {@code Set.of} and {@code Map.of} from the ordered sets and maps of libraries. */
  private static boolean refusesNull(Set<?> set) {
    try {
      set.contains(null);
      return false;
    } catch (RuntimeException refusal) {
      return refusal instanceof NullPointerException;
    }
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
