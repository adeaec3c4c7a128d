package seriatim.client.serde;

import com.fasterxml.jackson.annotation.JsonTypeInfo.As;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.jsontype.impl.AsDeductionTypeDeserializer;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The shape of a type with {@code @JsonTypeInfo}. */
final class Union implements Shape.Choice {
  private final Shapes shapes;
  private final JavaType base;
  private final TypeDeserializer subtypes;
  private final Map<Class<?>, Shape> byClass = new ConcurrentHashMap<>();

  /** Has only the tags that name a type. */
  private final Map<String, Shape> byTag = new ConcurrentHashMap<>();

  Union(Shapes shapes, JavaType base, TypeDeserializer subtypes) {
    this.shapes = shapes;
    this.base = base;
    this.subtypes = subtypes;
  }

  @Override
  public Shape choose(JsonNode value, JsonNode parent) throws IOException {
    if (subtypes instanceof AsDeductionTypeDeserializer) {
      return deduce(value);
    }
    return switch (subtypes.getTypeInclusion()) {
      case PROPERTY, EXISTING_PROPERTY -> ofTag(value.path(subtypes.getPropertyName()).asText());
      case EXTERNAL_PROPERTY -> ofTag(parent.path(subtypes.getPropertyName()).asText());
      case WRAPPER_ARRAY -> new Items(new Lazy(() -> ofTag(value.path(0).asText())));
      case WRAPPER_OBJECT -> new Entries(new Lazy(() -> ofTag(value.fieldNames().next())));
      default -> OPAQUE;
    };
  }

  @Override
  public Shape chooseByFirstMember(JsonParser parser) throws IOException {
    String tag =
        hasTagInside() && subtypes.getPropertyName().equals(parser.nextFieldName())
            ? parser.nextTextValue()
            : null;
    return tag == null ? null : ofTag(tag);
  }

  private boolean hasTagInside() {
    As place = subtypes.getTypeInclusion();
    return place == As.PROPERTY || place == As.EXISTING_PROPERTY;
  }

  private Shape deduce(JsonNode value) throws IOException {
    try (JsonParser parser = shapes.mapper().createParser(value.toString())) {
      parser.nextToken();
      Object read = subtypes.deserializeTypedFromObject(parser, shapes.context());
      return read == null ? OPAQUE : ofClass(read.getClass());
    } catch (MismatchedInputException ofNoSubtype) {
      return OPAQUE;
    }
  }

  private Shape ofTag(String tag) throws IOException {
    Shape shape = byTag.get(tag);
    if (shape != null) {
      return shape;
    }
    JavaType type =
        tag.isEmpty() ? null : subtypes.getTypeIdResolver().typeFromId(shapes.context(), tag);
    if (type == null) {
      Class<?> fallback = subtypes.getDefaultImpl();
      return fallback != null && base.isTypeOrSuperTypeOf(fallback) ? ofClass(fallback) : OPAQUE;
    }
    shape = base.isTypeOrSuperTypeOf(type.getRawClass()) ? ofClass(type.getRawClass()) : OPAQUE;
    byTag.put(tag, shape);
    return shape;
  }

  private Shape ofClass(Class<?> type) throws IOException {
    Shape shape = byClass.get(type);
    if (shape == null) {
      shape = shapes.ofExactly(shapes.context().constructSpecializedType(base, type), null);
      if (hasTagInside() && shape instanceof Fields fields) {
        fields.byName().computeIfAbsent(subtypes.getPropertyName(), Field::opaque);
      }
      byClass.put(type, shape);
    }
    return shape;
  }
}
