package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.Map;
import java.util.function.Function;

/** The members that a type declares for one place of a JSON value. */
sealed interface Shape {
  Shape OPAQUE = new Opaque();

  /** A scalar, or a value whose deserializer takes any member. */
  record Opaque() implements Shape {}

  /** An array. */
  record Items(Lazy item) implements Shape {}

  /** A map. Two names are spellings of one key if {@code keyOf} gives equal objects. */
  record Entries(Lazy value, Function<String, Object> keyOf) implements Shape {
    Entries(Lazy value) {
      this(value, name -> name);
    }
  }

  /** A record or a bean. An open one takes all other members too. */
  record Fields(JavaType type, Map<String, Field> byName, boolean isOpen) implements Shape {}

  /** The name is the one that the type writes, also if it has read an alias. */
  record Field(String name, Lazy shape) {
    static Field opaque(String name) {
      return new Field(name, new Lazy(() -> OPAQUE));
    }
  }

  /** One of several types. */
  non-sealed interface Choice extends Shape {
    /** Returns the shape of this value. The parent is the object that has it, or a missing node. */
    Shape choose(JsonNode value, JsonNode parent) throws IOException;

    /** Reads an object's first member. Returns null if that does not tell the shape. */
    Shape chooseByFirstMember(JsonParser parser) throws IOException;
  }

  /** Finds a shape at its first use, because a type can contain itself. */
  final class Lazy {
    interface Source {
      Shape find() throws IOException;
    }

    private final Source source;
    private volatile Shape shape;

    Lazy(Source source) {
      this.source = source;
    }

    Shape get() throws IOException {
      if (shape == null) {
        shape = source.find();
      }
      return shape;
    }
  }
}
