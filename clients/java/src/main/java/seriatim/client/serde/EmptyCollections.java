package seriatim.client.serde;

import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.std.StdValueInstantiator;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import java.io.IOException;

/**
 * Gives empty collections to a constructor that can't take null, such as one with {@code
 * List.copyOf}. Other languages write an empty collection as null, or leave it out.
 */
final class EmptyCollections extends StdValueInstantiator {
  private static final long serialVersionUID = 1L;

  EmptyCollections(StdValueInstantiator own) {
    super(own);
  }

  @Override
  public Object createFromObjectWith(DeserializationContext context, Object[] arguments)
      throws IOException {
    try {
      return super.createFromObjectWith(context, arguments);
    } catch (ValueInstantiationException refusal) {
      if (!(refusal.getCause() instanceof NullPointerException) || !fill(context, arguments)) {
        throw refusal;
      }
      return super.createFromObjectWith(context, arguments);
    }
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
