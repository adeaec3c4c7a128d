package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.stream.Collectors;
import seriatim.client.PostponeException;
import seriatim.client.internal.StateSerde;
import seriatim.client.internal.UnreadableTypeException;
import seriatim.client.internal.Values;

/** The serde that {@link JsonSerde} creates. */
final class JacksonSerde<T> implements Serde<T>, StateSerde {
  /** A chain of causes can contain a cycle. */
  private static final int CAUSES_MAX = 100;

  private final JavaType type;
  private final ObjectWriter writer;
  private final ObjectReader reader;
  private final ObjectMapper mapper;

  JacksonSerde(Type declared, ObjectMapper mapper) {
    this.type = mapper.constructType(declared);
    this.writer = mapper.writerFor(type);
    this.reader = mapper.readerFor(type);
    this.mapper = mapper;
  }

  @Override
  public byte[] serialize(T value) throws IOException {
    byte[] bytes = rewrite(value);
    try {
      requireSameClass(value, read(bytes));
    } catch (InexactValue error) {
      throw new IOException(error.getOriginalMessage());
    } catch (IOException error) {
      throw new IOException("its JSON can't be read back: " + error.getMessage(), error);
    } catch (PostponeException passing) {
      return bytes;
    } catch (IllegalStateException error) {
      // With a cause, a field's deserializer has failed for the moment. The value is not to blame.
      if (error.getCause() == null) {
        throw error;
      }
    }
    return bytes;
  }

  @Override
  public T deserialize(byte[] bytes) throws IOException {
    T value = read(isJson() ? StrictUtf8.marked(bytes) : bytes);
    // Go writes an empty slice or map as null.
    if (value == null && type.isContainerType()) {
      return reader.readValue(
          type.isMapLikeType() ? reader.createObjectNode() : reader.createArrayNode());
    }
    return value;
  }

  @Override
  public boolean isJson() {
    return JsonFactory.FORMAT_NAME_JSON.equals(mapper.getFactory().getFormatName());
  }

  @Override
  public byte[] rewrite(Object value) throws IOException {
    var buffer = new ByteArrayOutputStream();
    try (var out = new FiniteNumbers(writer.createGenerator(buffer))) {
      writer.writeValue(out, value);
    } catch (InexactValue error) {
      throw withoutData(error);
    }
    return buffer.toByteArray();
  }

  /** A handler may create its serde anew for each call. */
  @Override
  public boolean equals(Object other) {
    return other instanceof JacksonSerde<?> serde
        && type.equals(serde.type)
        && mapper == serde.mapper;
  }

  @Override
  public int hashCode() {
    return type.hashCode();
  }

  /** Jackson writes only the fields of the serde's own class, unless that has a tag. */
  private void requireSameClass(Object value, Object readBack) throws InexactValue {
    if (readBack == null || !type.hasRawClass(readBack.getClass()) || type.isContainerType()) {
      return;
    }
    Class<?> subclass =
        type.getRawClass().isInstance(value) ? value.getClass() : type.getRawClass();
    for (; !type.hasRawClass(subclass); subclass = subclass.getSuperclass()) {
      for (Field field : subclass.getDeclaredFields()) {
        if (!field.isSynthetic()
            && (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0) {
          throw new InexactValue(
              "field %s of the subclass %s would be lost; add @JsonTypeInfo to %s"
                  .formatted(field.getName(), subclass.getName(), type.toCanonical()));
        }
      }
    }
  }

  private T read(byte[] bytes) throws IOException {
    try {
      return reader.readValue(bytes);
    } catch (InvalidDefinitionException error) {
      throw new UnreadableTypeException(error.getOriginalMessage());
    } catch (JsonProcessingException error) {
      throwIfPassing(error);
      throw withoutData(error);
    }
  }

  /**
   * Jackson wraps what a field's deserializer throws. A constructor that throws refuses the data.
   */
  private static void throwIfPassing(JsonProcessingException error) {
    if (error instanceof MismatchedInputException) {
      return;
    }
    Throwable cause = error.getCause();
    for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++) {
      if (cause instanceof PostponeException postponement) {
        throw postponement;
      }
      if (Values.isPassing(cause)
          || cause instanceof IllegalStateException
              && !(error instanceof ValueInstantiationException)) {
        throw new IllegalStateException("the deserializer has failed: " + cause, cause);
      }
      cause = cause.getCause();
    }
  }

  /** Jackson's text quotes the data, and would reach logs and operators. */
  private IOException withoutData(JsonProcessingException error) {
    String text = error.getClass().getSimpleName() + " for " + type.toCanonical();
    if (error instanceof JsonMappingException mapping && !mapping.getPath().isEmpty()) {
      text +=
          mapping.getPath().stream()
              .map(JacksonSerde::nameOf)
              .collect(Collectors.joining(".", ", field ", ""));
    }
    if (error instanceof InexactValue) {
      return new IOException(text + ": " + error.getOriginalMessage());
    }
    if (error.getLocation() != null) {
      text += ", at " + error.getLocation().offsetDescription();
    }
    Throwable own = error instanceof ValueInstantiationException ? error.getCause() : null;
    return new IOException(own == null ? text : text + ": " + own, own);
  }

  /** The keys of a map are data. */
  private static String nameOf(JsonMappingException.Reference step) {
    if (step.getFrom() instanceof Map) {
      return "*";
    }
    return step.getFieldName() == null ? Integer.toString(step.getIndex()) : step.getFieldName();
  }
}
