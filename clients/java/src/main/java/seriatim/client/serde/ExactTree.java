package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.databind.util.RawValue;
import com.google.protobuf.ByteString;
import java.io.IOException;

/** Reads and writes JSON trees whose numbers keep their spelling. */
final class ExactTree {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  private ExactTree() {}

  static JsonNode read(ObjectReader reader, ByteString json) throws IOException {
    try (JsonParser parser = reader.createParser(json.toByteArray())) {
      return parser.nextToken() == null ? MissingNode.getInstance() : read(parser);
    }
  }

  static ByteString write(JsonNode tree) throws IOException {
    return ByteString.copyFrom(MAPPER.writeValueAsBytes(tree));
  }

  private static JsonNode read(JsonParser parser) throws IOException {
    if (parser.hasToken(JsonToken.START_OBJECT)) {
      ObjectNode object = MAPPER.createObjectNode();
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String name = parser.currentName();
        parser.nextToken();
        object.set(name, read(parser));
      }
      return object;
    }
    if (parser.hasToken(JsonToken.START_ARRAY)) {
      ArrayNode array = MAPPER.createArrayNode();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        array.add(read(parser));
      }
      return array;
    }
    return parser.hasToken(JsonToken.VALUE_STRING)
        ? TextNode.valueOf(parser.getText())
        : new Literal(parser.getText());
  }

  private static final class Literal extends POJONode {
    private static final long serialVersionUID = 1L;

    private final String text;

    Literal(String text) {
      super(new RawValue(text));
      this.text = text;
    }

    /** A union's tag can be a number, such as a version. */
    @Override
    public String asText() {
      return text;
    }
  }
}
