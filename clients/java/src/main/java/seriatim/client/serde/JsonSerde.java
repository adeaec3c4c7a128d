package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import java.io.IOException;

/** Creates serdes for JSON. Add {@code com.fasterxml.jackson.core:jackson-databind} to use them. */
public final class JsonSerde {
  private static final ObjectMapper MAPPER =
      new ObjectMapper()
          .findAndRegisterModules()
          // A newer producer may add fields.
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
          // The repeat of a send with an id must have the same bytes, also in another process.
          .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS);

  private JsonSerde() {}

  /** Returns the serde of a class. It ignores unknown fields, and finds Jackson's modules. */
  public static <T> Serde<T> of(Class<T> type) {
    return of(type, MAPPER);
  }

  /** Returns the serde of a generic type. */
  public static <T> Serde<T> of(TypeReference<T> type) {
    return of(type, MAPPER);
  }

  /** Returns the serde of a class, with your own mapper. */
  public static <T> Serde<T> of(Class<T> type, ObjectMapper mapper) {
    return Serde.of(
        mapper.writerFor(type)::writeValueAsBytes, deserializer(mapper.readerFor(type)));
  }

  /** Returns the serde of a generic type, with your own mapper. */
  public static <T> Serde<T> of(TypeReference<T> type, ObjectMapper mapper) {
    return Serde.of(
        mapper.writerFor(type)::writeValueAsBytes, deserializer(mapper.readerFor(type)));
  }

  private static <T> Deserializer<T> deserializer(ObjectReader reader) {
    return bytes -> {
      try {
        return reader.readValue(bytes);
      } catch (InvalidDefinitionException error) {
        throw new IllegalStateException(
            "Jackson can't read this type: " + error.getOriginalMessage());
      } catch (JsonProcessingException error) {
        // Jackson's text quotes the data, and would reach logs and operators.
        String place =
            error.getLocation() == null ? "" : " at " + error.getLocation().offsetDescription();
        throw new IOException(
            error.getClass().getSimpleName()
                + place
                + " for "
                + reader.getValueType().toCanonical());
      }
    };
  }
}
