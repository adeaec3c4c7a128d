package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.ser.ContainerSerializer;
import com.fasterxml.jackson.databind.ser.ContextualSerializer;
import java.io.IOException;

/**
 * Lets a rule check or replace a value, before Jackson's own serializer writes it. It is a
 * container's serializer, because only those get the {@code @JsonTypeInfo} of a field for its
 * items.
 */
final class PreparingSerializer extends ContainerSerializer<Object>
    implements ContextualSerializer {
  private static final long serialVersionUID = 1L;

  interface Rule {
    Object prepare(
        Object value, JsonGenerator out, SerializerProvider context, BeanProperty property)
        throws IOException;
  }

  private final transient JsonSerializer<Object> own;
  private final transient Rule rule;

  /** Null outside of a record or bean. */
  private final transient BeanProperty property;

  @SuppressWarnings("unchecked")
  PreparingSerializer(JsonSerializer<?> own, Rule rule, BeanProperty property) {
    super(Object.class);
    this.own = (JsonSerializer<Object>) own;
    this.rule = rule;
    this.property = property;
  }

  @Override
  public JsonSerializer<?> createContextual(SerializerProvider context, BeanProperty at)
      throws JsonMappingException {
    return new PreparingSerializer(context.handleSecondaryContextualization(own, at), rule, at);
  }

  @Override
  public void serialize(Object value, JsonGenerator out, SerializerProvider context)
      throws IOException {
    own.serialize(rule.prepare(value, out, context, property), out, context);
  }

  /** The tag names the value's class, so no other value can take its place. */
  @Override
  public void serializeWithType(
      Object value, JsonGenerator out, SerializerProvider context, TypeSerializer tags)
      throws IOException {
    own.serializeWithType(value, out, context, tags);
  }

  @Override
  public boolean isEmpty(SerializerProvider context, Object value) {
    return own.isEmpty(context, value);
  }

  @Override
  public JavaType getContentType() {
    return own instanceof ContainerSerializer<?> container ? container.getContentType() : null;
  }

  @Override
  public JsonSerializer<?> getContentSerializer() {
    return own instanceof ContainerSerializer<?> container
        ? container.getContentSerializer()
        : null;
  }

  @Override
  public boolean hasSingleElement(Object value) {
    return own instanceof ContainerSerializer<Object> container
        && container.hasSingleElement(value);
  }

  @Override
  protected ContainerSerializer<?> _withValueTypeSerializer(TypeSerializer tags) {
    return own instanceof ContainerSerializer<?> container
        ? new PreparingSerializer(container.withValueTypeSerializer(tags), rule, property)
        : this;
  }
}
