package seriatim.client.serde;

import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.std.StdValueInstantiator;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import java.io.IOException;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Gives empty collections to a constructor that can't take null, such as one with {@code
 * List.copyOf}. Other languages write an empty collection as null, or leave it out. A constructor
 * that checks for null, as with {@code requireNonNull}, still refuses the value.
 */
final class EmptyCollections extends StdValueInstantiator {
  private static final long serialVersionUID = 1L;
  private static final Pattern TEXT_OF_JVM =
      Pattern.compile("Cannot (invoke \"|read the array length|load from )");

  EmptyCollections(StdValueInstantiator own) {
    super(own);
  }

  @Override
  public Object createFromObjectWith(DeserializationContext context, Object[] arguments)
      throws IOException {
    try {
      return super.createFromObjectWith(context, arguments);
    } catch (ValueInstantiationException refusal) {
      Object[] filled = arguments.clone();
      if (!isAccidental(refusal.getCause()) || !fill(context, filled)) {
        throw refusal;
      }
      checkEachNull(context, arguments, filled);
      return super.createFromObjectWith(context, filled);
    }
  }

  /** The failure for one collection can hide the constructor's check of another. */
  private void checkEachNull(DeserializationContext context, Object[] given, Object[] filled)
      throws IOException {
    for (int at = 0; at < given.length; at++) {
      if (given[at] == null && filled[at] != null) {
        Object[] trial = given.clone();
        fill(context, trial);
        trial[at] = null;
        try {
          super.createFromObjectWith(context, trial);
        } catch (ValueInstantiationException refusal) {
          if (!isAccidental(refusal.getCause())) {
            throw refusal;
          }
        }
      }
    }
  }

  /** Tells whether the JVM or a collection of the JDK has met a null, and no check has. */
  private static boolean isAccidental(Throwable error) {
    if (!(error instanceof NullPointerException)) {
      return false;
    }
    if (error.getMessage() != null) {
      return TEXT_OF_JVM.matcher(error.getMessage()).lookingAt();
    }
    // In hot code, the JVM's own exception has neither a text nor a stack.
    return Stream.of(error.getStackTrace())
        .map(StackTraceElement::getClassName)
        .dropWhile(Objects.class.getName()::equals)
        .limit(1)
        .allMatch(name -> name.startsWith("java."));
  }

  private boolean fill(DeserializationContext context, Object[] arguments) throws IOException {
    boolean hasFilled = false;
    for (int at = 0; at < arguments.length; at++) {
      SettableBeanProperty parameter = _constructorArguments[at];
      if (arguments[at] == null && parameter.getType().isContainerType()) {
        arguments[at] =
            context
                .findContextualValueDeserializer(parameter.getType(), parameter)
                .getEmptyValue(context);
        hasFilled = true;
      }
    }
    return hasFilled;
  }
}
