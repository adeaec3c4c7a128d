package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.function.Consumer;

/** Carries the members that a type does not declare from a stored state over to the next one. */
final class UnknownFields {
  private static final int NAME_LENGTH_MAX = 64;
  private static final JsonNode NONE = MissingNode.getInstance();

  private final boolean keeps;
  private final Consumer<String> warn;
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

  private UnknownFields(boolean keeps, Consumer<String> warn) {
    this.keeps = keeps;
    this.warn = warn;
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
      Shape shape, JsonNode stored, JsonNode next, boolean keeps, Consumer<String> warn)
      throws IOException {
    var walk = new UnknownFields(keeps, warn);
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
      for (String key : names(stored)) {
        visit(entries.value().get(), stored.member(key), next.member(key), path + ".*", inArray);
      }
    } else if (shape instanceof Shape.Fields fields
        && next.resolve(declared) instanceof Shape.Fields others
        && fields.type().equals(others.type())) {
      visitFields(fields, stored, next, path, inArray);
    }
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
    warn.accept(
        "a step drops the stored field "
            + path
            + "."
            + shown
            + ", which its type does not declare; "
            + remedy);
  }

  private static Iterable<String> names(Place object) {
    return object.value::fieldNames;
  }
}
