package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;

/** Carries the members that a type does not declare from a stored state over to the next one. */
final class UnknownFields {
  private static final int NAME_LENGTH_MAX = 64;
  private static final JsonNode NONE = MissingNode.getInstance();

  private final boolean keeps;

  /** Gets the path of each lost field, and the remedy for a step. */
  private final BiConsumer<String, String> lost;

  private boolean hasPutBack;

  /** A value, with the object that has it. */
  private record Place(JsonNode value, JsonNode parent) {
    Place member(String name) {
      return new Place(value.path(name), value);
    }

    Shape resolve(Shape shape) throws IOException {
      return shape instanceof Shape.Choice choice ? choice.choose(value, parent) : shape;
    }
  }

  private UnknownFields(boolean keeps, BiConsumer<String, String> lost) {
    this.keeps = keeps;
    this.lost = lost;
  }

  /** Scans the value at the parser's token, so that the usual step needs no tree. */
  static boolean mayExist(JsonParser parser, Shape declared) throws IOException {
    boolean isObject = parser.hasToken(JsonToken.START_OBJECT);
    Shape shape = declared;
    if (declared instanceof Shape.Choice choice) {
      shape = isObject ? choice.chooseByFirstMember(parser) : null;
      if (!(shape instanceof Shape.Fields)) {
        return true;
      }
    }
    if (isObject && shape instanceof Shape.Fields fields) {
      for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
        Shape.Field field = fields.byName().get(name);
        if (field == null && !fields.isOpen()) {
          return true;
        }
        if (parser.nextToken().isStructStart()
            && mayExist(parser, field == null ? Shape.OPAQUE : field.shape().get())) {
          return true;
        }
      }
      return false;
    }
    if (shape instanceof Shape.Entries entries) {
      return mayExistInside(parser, entries.value().get());
    }
    if (shape instanceof Shape.Items items) {
      return mayExistInside(parser, items.item().get());
    }
    parser.skipChildren();
    return false;
  }

  private static boolean mayExistInside(JsonParser parser, Shape content) throws IOException {
    for (JsonToken token = parser.nextToken(); !token.isStructEnd(); token = parser.nextToken()) {
      if (token.isStructStart() && mayExist(parser, content)) {
        return true;
      }
    }
    return false;
  }

  /** Adds members to {@code next}, or warns of their loss. Returns whether it has added any. */
  static boolean carryOver(
      Shape shape, JsonNode stored, JsonNode next, boolean keeps, BiConsumer<String, String> lost)
      throws IOException {
    var walk = new UnknownFields(keeps, lost);
    walk.visit(shape, new Place(stored, NONE), new Place(next, NONE), "$", false);
    return walk.hasPutBack;
  }

  /** An item of an array has no known successor, so there {@code next} is {@code stored}. */
  private void visit(Shape declared, Place stored, Place next, String path, boolean inArray)
      throws IOException {
    if (stored.value.isEmpty() || stored.value.getNodeType() != next.value.getNodeType()) {
      return;
    }
    Shape shape = stored.resolve(declared);
    if (shape instanceof Shape.Items items && !next.value.isEmpty()) {
      for (JsonNode item : stored.value) {
        var place = new Place(item, NONE);
        visit(items.item().get(), place, place, path + "[]", true);
      }
    } else if (shape instanceof Shape.Entries entries) {
      visitEntries(entries, stored, next, path + ".*", inArray);
    } else if (shape instanceof Shape.Fields fields
        && next.resolve(declared) instanceof Shape.Fields others
        && fields.type().equals(others.type())) {
      visitFields(fields, stored, next, path, inArray);
    }
  }

  private void visitEntries(
      Shape.Entries entries, Place stored, Place next, String path, boolean inArray)
      throws IOException {
    Shape content = entries.value().get();
    if (content == Shape.OPAQUE) {
      return;
    }
    boolean keepsNames = true;
    for (String name : names(stored)) {
      keepsNames &= next.value.has(name);
    }
    Map<Object, String> read = keepsNames ? Map.of() : spellings(entries, stored);
    Map<Object, String> written = keepsNames ? Map.of() : spellings(entries, next);
    for (String name : names(stored)) {
      Object key = keepsNames ? name : entries.keyOf().apply(name);
      String successor = next.value.has(name) ? name : written.getOrDefault(key, name);
      UnknownFields walk =
          name.equals(read.getOrDefault(key, name))
              ? this
              : new UnknownFields(
                  false,
                  (field, remedy) ->
                      lost.accept(
                          field,
                          "its map has one key in two spellings, so declare the keys as String"));
      walk.visit(content, stored.member(name), next.member(successor), path, inArray);
    }
  }

  /** Of two spellings of one key, Jackson takes the last. */
  private static Map<Object, String> spellings(Shape.Entries entries, Place map) {
    var byKey = new HashMap<Object, String>();
    names(map).forEach(name -> byKey.put(entries.keyOf().apply(name), name));
    return byKey;
  }

  private void visitFields(
      Shape.Fields fields, Place stored, Place next, String path, boolean inArray)
      throws IOException {
    for (String name : names(stored)) {
      Shape.Field field = fields.byName().get(name);
      if (field != null) {
        Place successor = next.member(inArray ? name : field.name());
        visit(
            field.shape().get(),
            stored.member(name),
            successor,
            path + "." + field.name(),
            inArray);
      } else if (fields.isOpen() || !inArray && next.value.has(name)) {
        continue;
      } else if (inArray) {
        lose(
            path,
            name,
            "keepUnknownFields keeps nothing inside an array, so declare the field or use a map");
      } else if (keeps) {
        ((ObjectNode) next.value).set(name, stored.value.get(name));
        hasPutBack = true;
      } else {
        lose(
            path,
            name,
            "to keep it, read and set the state with one serde from JsonSerde.keepUnknownFields;"
                + " to drop it, use replaceState");
      }
    }
  }

  private void lose(String path, String name, String remedy) {
    String shown =
        name.substring(0, Math.min(name.length(), NAME_LENGTH_MAX)).replaceAll("\\p{Cntrl}", "?");
    lost.accept(path + "." + shown, remedy);
  }

  private static Iterable<String> names(Place object) {
    return object.value::fieldNames;
  }
}
