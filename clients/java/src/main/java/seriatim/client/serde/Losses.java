package seriatim.client.serde;

import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DatabindContext;
import com.fasterxml.jackson.databind.JavaType;
import java.lang.reflect.Modifier;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import seriatim.client.internal.Warnings;

/** Warns where a type can't hold all of a value. Each warning comes once in a process. */
final class Losses {
  private static final Warnings WARNINGS = new Warnings();
  private static final Pattern BELOW_MILLISECOND = Pattern.compile("\\.\\d{3}0*[1-9]");

  private Losses() {}

  /** The context has the serde's type as an attribute, unless the serde only checks a value. */
  static boolean areWatched(DatabindContext context) {
    return context.getAttribute(Losses.class) != null;
  }

  static void warn(DatabindContext context, BeanProperty property, String loss) {
    if (context.getAttribute(Losses.class) instanceof JavaType type) {
      WARNINGS.warnOnce(
          type.toCanonical()
              + (property == null ? "" : ", field " + property.getName())
              + ": "
              + loss);
    }
  }

  /** Tells whether the class can't hold all of this time. */
  static boolean cutsTime(Class<?> type, String text) {
    if (type == LocalDate.class) {
      return text.contains("T") && !text.contains("T00:00:00");
    }
    return type == LocalDateTime.class
        ? text.endsWith("Z")
        : BELOW_MILLISECOND.matcher(text).find();
  }

  /** Jackson writes only the fields of the serde's own class, unless that has a tag. */
  static void checkSubclass(JavaType type, Object value, Object readBack) {
    if (value == null
        || readBack == null
        || value.getClass() == readBack.getClass()
        || !type.hasRawClass(readBack.getClass())
        || type.isContainerType()) {
      return;
    }
    if (Stream.of(value.getClass().getDeclaredFields())
        .anyMatch(field -> !field.isSynthetic() && !Modifier.isStatic(field.getModifiers()))) {
      WARNINGS.warnOnce(
          type.toCanonical()
              + ": the fields of the subclass "
              + value.getClass().getName()
              + " are lost; add @JsonTypeInfo");
    }
  }
}
