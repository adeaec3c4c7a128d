package seriatim.client.serde;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.BeanDeserializerFactory;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.std.ContainerDeserializerBase;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.deser.std.ReferenceTypeDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.util.LRUMap;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import seriatim.client.serde.Shape.Field;
import seriatim.client.serde.Shape.Fields;
import seriatim.client.serde.Shape.Lazy;

/** Derives shapes from a mapper's deserializers, so they follow its annotations and settings. */
record Shapes(ObjectMapper mapper) {
  private static final int ROOTS_MAX = 256;

  /** A handler may create its serde anew for each step. */
  private static final LRUMap<Root, Shape> ROOTS = new LRUMap<>(16, ROOTS_MAX);

  private record Root(ObjectMapper mapper, JavaType type) {}

  Shape ofRoot(JavaType type) throws IOException {
    var root = new Root(mapper, type);
    Shape shape = ROOTS.get(root);
    if (shape == null) {
      shape =
          config().useRootWrapping()
              ? new Shape.Entries(new Lazy(() -> of(type, null)))
              : of(type, null);
      ROOTS.put(root, shape);
    }
    return shape;
  }

  /** Ignores subtypes. A null deserializer stands for that of the type. */
  Shape ofExactly(JavaType type, JsonDeserializer<?> given) throws IOException {
    JsonDeserializer<?> reader =
        given == null ? context().findContextualValueDeserializer(type, null) : given;
    while (reader instanceof DelegatingDeserializer) {
      reader = reader.getDelegatee();
    }
    if (reader instanceof ReferenceTypeDeserializer<?>) {
      return of(type.getContentType(), type.getContentType().getValueHandler());
    }
    if (reader instanceof ContainerDeserializerBase<?> container && type.isContainerType()) {
      var content = new Lazy(() -> of(type.getContentType(), container.getContentDeserializer()));
      return type.isMapLikeType()
          ? new Shape.Entries(content, keysOf(type.getKeyType()))
          : new Shape.Items(content);
    }
    if (reader instanceof BeanDeserializerBase bean) {
      JavaType delegate = bean.getValueInstantiator().getDelegateType(config());
      if (delegate == null) {
        delegate = bean.getValueInstantiator().getArrayDelegateType(config());
      }
      return delegate == null ? fieldsOf(type, bean) : of(delegate, null);
    }
    return Shape.OPAQUE;
  }

  /** A context is not thread-safe, so each use takes a new one. */
  DeserializationContext context() {
    return ((DefaultDeserializationContext) mapper.getDeserializationContext())
        .createInstance(config(), null, mapper.getInjectableValues());
  }

  private DeserializationConfig config() {
    return mapper.getDeserializationConfig();
  }

  private Shape of(JavaType type, JsonDeserializer<?> reader) throws IOException {
    TypeDeserializer subtypes = type.getTypeHandler();
    if (subtypes == null) {
      subtypes = config().findTypeDeserializer(type);
    }
    return of(type, reader, subtypes);
  }

  private Shape of(JavaType type, JsonDeserializer<?> reader, TypeDeserializer subtypes)
      throws IOException {
    return subtypes == null ? ofExactly(type, reader) : new Union(this, type, subtypes);
  }

  private Function<String, Object> keysOf(JavaType type) {
    KeyDeserializer annotated = type.getValueHandler();
    if (annotated == null && type.hasRawClass(String.class)) {
      return name -> name;
    }
    return name -> {
      try {
        DeserializationContext context = context();
        KeyDeserializer reader =
            annotated == null ? context.findKeyDeserializer(type, null) : annotated;
        return reader.deserializeKey(name, context);
      } catch (IOException | RuntimeException unreadable) {
        return name;
      }
    };
  }

  private Fields fieldsOf(JavaType type, BeanDeserializerBase bean) throws IOException {
    Map<String, Field> fields =
        bean.isCaseInsensitive() ? new TreeMap<>(String.CASE_INSENSITIVE_ORDER) : new HashMap<>();
    bean.properties().forEachRemaining(property -> add(fields, property));
    bean.creatorProperties().forEachRemaining(property -> add(fields, property));

    BeanDescription read = config().introspect(type);
    BeanDescription written = mapper.getSerializationConfig().introspect(type);
    boolean isOpen = read.findAnySetterAccessor() != null || written.findAnyGetter() != null;
    for (BeanPropertyDefinition property : written.findProperties()) {
      AnnotatedMember member = property.getPrimaryMember();
      if (member == null) {
        continue;
      }
      NameTransformer names =
          config().getAnnotationIntrospector().findUnwrappingNameTransformer(member);
      if (names != null && ofExactly(property.getPrimaryType(), null) instanceof Fields inner) {
        inner
            .byName()
            .forEach(
                (name, field) ->
                    fields.put(
                        names.transform(name),
                        new Field(names.transform(field.name()), field.shape())));
        isOpen |= inner.isOpen();
      } else {
        addWritten(fields, property);
      }
    }

    var ignored = new HashSet<>(read.getIgnoredPropertyNames());
    var annotation = config().getDefaultPropertyIgnorals(type.getRawClass(), read.getClassInfo());
    if (annotation != null) {
      ignored.addAll(annotation.getIgnored());
    }
    if (bean.getObjectIdReader() != null) {
      ignored.add(bean.getObjectIdReader().propertyName.getSimpleName());
    }
    ignored.forEach(name -> fields.putIfAbsent(name, Field.opaque(name)));
    return new Fields(type, fields, isOpen);
  }

  private void add(Map<String, Field> fields, SettableBeanProperty property) {
    var shape =
        new Lazy(
            () ->
                of(
                    property.getType(),
                    property.getValueDeserializer(),
                    property.getValueTypeDeserializer()));
    var field = new Field(property.getName(), shape);
    fields.put(field.name(), field);
    property
        .findAliases(config())
        .forEach(alias -> fields.putIfAbsent(alias.getSimpleName(), field));
  }

  /** A deserializer lists neither a computed property nor one whose tag is in the parent. */
  private void addWritten(Map<String, Field> fields, BeanPropertyDefinition property)
      throws IOException {
    String name = property.getName();
    JavaType type = property.getPrimaryType();
    AnnotatedMember member = property.getPrimaryMember();
    JsonTypeInfo tag = member.getAnnotation(JsonTypeInfo.class);
    if (tag != null && tag.include() == JsonTypeInfo.As.EXTERNAL_PROPERTY) {
      TypeDeserializer subtypes =
          BeanDeserializerFactory.instance.findPropertyTypeDeserializer(config(), type, member);
      fields.putIfAbsent(name, new Field(name, new Lazy(() -> of(type, null, subtypes))));
      fields.computeIfAbsent(subtypes.getPropertyName(), Field::opaque);
    }
    fields.computeIfAbsent(name, Field::opaque);
  }
}
