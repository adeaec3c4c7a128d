package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import seriatim.client.ErrorCode;
import seriatim.client.PostponeException;
import seriatim.client.SeriatimException;
import seriatim.client.internal.StateSerde;
import seriatim.client.internal.Values;
import seriatim.client.internal.WrappedJson;

/** The serde that {@link JsonSerde} creates. */
final class JacksonSerde<T> implements Serde<T>, StateSerde {
  /** A chain of causes can contain a cycle. */
  private static final int CAUSES_MAX = 100;

  private final JavaType type;
  private final ObjectWriter writer;
  private final ObjectReader reader;

  /** Reads back what is written, and warns of nothing. */
  private final ObjectReader checker;

  private final boolean keepsUnknownFields;
  private final Shape.Lazy shape;

  JacksonSerde(Type declared, ObjectMapper mapper, boolean keepsUnknownFields) {
    boolean isJson = JsonFactory.FORMAT_NAME_JSON.equals(mapper.getFactory().getFormatName());
    if (keepsUnknownFields && !isJson) {
      throw new IllegalArgumentException("keepUnknownFields needs a mapper for JSON");
    }
    this.type = mapper.constructType(declared);
    this.writer = mapper.writerFor(type).withAttribute(Losses.class, type);
    this.checker = mapper.readerFor(type);
    this.reader = checker.withAttribute(Losses.class, type);
    this.keepsUnknownFields = keepsUnknownFields;
    this.shape = new Shape.Lazy(() -> isJson ? new Shapes(mapper).ofRoot(type) : Shape.OPAQUE);
  }

  @Override
  public byte[] serialize(T value) throws IOException {
    var buffer = new ByteArrayOutputStream();
    try (var out = new FiniteNumbers(writer.createGenerator(buffer))) {
      writer.writeValue(out, value);
    }
    byte[] bytes = buffer.toByteArray();
    WrappedJson.note(this, bytes);
    try {
      Losses.checkSubclass(type, value, read(checker, bytes));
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
    T value = read(reader, bytes);
    WrappedJson.note(this, bytes);
    // Go writes an empty slice or map as null.
    if (value == null && type.isContainerType()) {
      return reader.readValue(
          type.isMapLikeType() ? reader.createObjectNode() : reader.createArrayNode());
    }
    return value;
  }

  @Override
  public Type type() {
    return type;
  }

  @Override
  public ByteString carryOver(
      ByteString stored, ByteString written, StateSerde writer, Consumer<String> warn) {
    boolean keeps = writer == this && keepsUnknownFields;
    try {
      if (!mayLoseFields(stored.toByteArray(), written)) {
        return written;
      }
      JsonNode next = ExactTree.read(reader, written);
      boolean isChanged =
          UnknownFields.carryOver(
              shape.get(),
              ExactTree.read(reader, stored),
              next,
              keeps,
              (path, remedy) ->
                  warn.accept(
                      "a step drops the stored field "
                          + path
                          + ", which its type does not declare; "
                          + remedy));
      return isChanged ? ExactTree.write(next) : written;
    } catch (JsonParseException notJson) {
      return written;
    } catch (IOException | RuntimeException error) {
      // The error's text can quote the data.
      String problem = "the state's unknown fields can't be found: " + error.getClass().getName();
      if (keeps) {
        throw new SeriatimException(
            ErrorCode.INVALID_MESSAGE,
            problem + "; to drop them, use replaceState",
            (Throwable) null);
      }
      warn.accept(problem);
      return written;
    }
  }

  @Override
  public List<String> droppedFields(ByteString stored, ByteString written) throws IOException {
    var paths = new ArrayList<String>();
    if (mayLoseFields(stored.toByteArray(), written)) {
      UnknownFields.carryOver(
          shape.get(),
          ExactTree.read(reader, stored),
          ExactTree.read(reader, written),
          false,
          (path, remedy) -> paths.add(path));
    }
    return paths;
  }

  private boolean mayLoseFields(byte[] stored, ByteString written) throws IOException {
    if (shape.get() == Shape.OPAQUE || Outline.isSame(stored, written.toByteArray())) {
      return false;
    }
    try (JsonParser parser = reader.createParser(stored)) {
      JsonToken first = parser.nextToken();
      return first != null && first.isStructStart() && UnknownFields.mayExist(parser, shape.get());
    }
  }

  private static <T> T read(ObjectReader reader, byte[] bytes) throws IOException {
    try {
      return reader.readValue(bytes);
    } catch (InvalidDefinitionException error) {
      throw new IllegalStateException(
          "Jackson can't read this type: " + error.getOriginalMessage());
    } catch (JsonProcessingException error) {
      throwIfPassing(error);
      throw withoutData(error, reader);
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
  private static IOException withoutData(JsonProcessingException error, ObjectReader reader) {
    String text = error.getClass().getSimpleName() + " for " + reader.getValueType().toCanonical();
    if (error instanceof JsonMappingException mapping && !mapping.getPath().isEmpty()) {
      text +=
          mapping.getPath().stream()
              .map(JacksonSerde::nameOf)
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
