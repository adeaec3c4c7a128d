package seriatim.client.serde;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DatabindContext;

/** Finds the {@code @JsonFormat} that applies to a value. */
final class Formats {
  private Formats() {}

  /** The property is null outside of a record or bean. */
  static JsonFormat.Value of(Class<?> type, DatabindContext context, BeanProperty property) {
    return property == null
        ? context.getDefaultPropertyFormat(type)
        : property.findPropertyFormat(context.getConfig(), type);
  }
}
