package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import com.fasterxml.jackson.databind.type.LogicalType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import seriatim.client.PostponeException;
import seriatim.client.internal.Values;

/** Creates serdes for JSON. Add {@code com.fasterxml.jackson.core:jackson-databind} to use them. */
public final class JsonSerde {
  /** A chain of causes can contain a cycle. */
  private static final int CAUSES_MAX = 100;

  private static final ObjectMapper MAPPER =
      new ObjectMapper()
          .findAndRegisterModules()
          // A newer producer may add fields.
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
          // The repeat of a send with an id must have the same bytes, also in another process.
          .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS);

  static {
    MAPPER
        .coercionConfigFor(LogicalType.Textual)
        .setCoercion(CoercionInputShape.Integer, CoercionAction.Fail)
        .setCoercion(CoercionInputShape.Float, CoercionAction.Fail)
        .setCoercion(CoercionInputShape.Boolean, CoercionAction.Fail);
    for (LogicalType type : List.of(LogicalType.Integer, LogicalType.Float, LogicalType.Boolean)) {
      MAPPER.coercionConfigFor(type).setCoercion(CoercionInputShape.String, CoercionAction.Fail);
    }
    // Other languages write a decimal as text, to keep its digits.
    MAPPER
        .coercionConfigFor(BigDecimal.class)
        .setCoercion(CoercionInputShape.String, CoercionAction.TryConvert);
  }

  private JsonSerde() {}

  /**
   * Returns the serde of a class. It ignores unknown fields, and finds Jackson's modules. It
   * refuses a value of another type, a record that lacks a primitive field, NaN and infinity. It
   * reads back what it writes, so a value that it can't read is never stored.
   */
  public static <T> Serde<T> of(Class<T> type) {
    return of(type, MAPPER);
  }

  /** Returns the serde of a generic type. */
  public static <T> Serde<T> of(TypeReference<T> type) {
    return of(type, MAPPER);
  }

  /** Returns the serde of a class, with your own mapper. It refuses NaN and infinity too. */
  public static <T> Serde<T> of(Class<T> type, ObjectMapper mapper) {
    return serde(mapper.writerFor(type), mapper.readerFor(type));
  }

  /** Returns the serde of a generic type, with your own mapper. It refuses NaN and infinity too. */
  public static <T> Serde<T> of(TypeReference<T> type, ObjectMapper mapper) {
    return serde(mapper.writerFor(type), mapper.readerFor(type));
  }

  private static <T> Serde<T> serde(ObjectWriter writer, ObjectReader reader) {
    Deserializer<T> deserializer = deserializer(reader);
    return Serde.of(value -> readable(write(writer, value), deserializer), deserializer);
  }

  private static byte[] write(ObjectWriter writer, Object value) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var out = new FiniteNumbers(writer.createGenerator(bytes))) {
      writer.writeValue(out, value);
    }
    return bytes.toByteArray();
  }

  private static byte[] readable(byte[] bytes, Deserializer<?> deserializer) throws IOException {
    try {
      deserializer.deserialize(bytes);
      return bytes;
    } catch (IOException error) {
      throw new IOException("its JSON can't be read back: " + error.getMessage(), error);
    } catch (PostponeException passing) {
      return bytes;
    } catch (IllegalStateException error) {
      // With a cause, a field's deserializer has failed for the moment. The value is not to blame.
      if (error.getCause() == null) {
        throw error;
      }
      return bytes;
    }
  }

  private static <T> Deserializer<T> deserializer(ObjectReader reader) {
    return bytes -> {
      try {
        return reader.readValue(bytes);
      } catch (InvalidDefinitionException error) {
        throw new IllegalStateException(
            "Jackson can't read this type: " + error.getOriginalMessage());
      } catch (JsonProcessingException error) {
        throwIfPassing(error);
        throw withoutData(error, reader);
      }
    };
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
  private static IOException withoutData(JsonProcessingException error, ObjectReader reader) {
    String text = error.getClass().getSimpleName() + " for " + reader.getValueType().toCanonical();
    if (error instanceof JsonMappingException mapping && !mapping.getPath().isEmpty()) {
      text +=
          mapping.getPath().stream()
              .map(JsonSerde::nameOf)
              .collect(Collectors.joining(".", ", field ", ""));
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
