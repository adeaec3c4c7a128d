package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import java.io.IOException;

/** Lets a rule check or replace the parser, before Jackson's own deserializer reads from it. */
final class PreparingDeserializer extends DelegatingDeserializer {
  private static final long serialVersionUID = 1L;

  interface Rule {
    JsonParser prepare(JsonParser parser, DeserializationContext context, BeanProperty property)
        throws IOException;
  }

  private final transient Rule rule;

  /** Null outside of a record or bean. */
  private final transient BeanProperty property;

  PreparingDeserializer(JsonDeserializer<?> own, Rule rule, BeanProperty property) {
    super(own);
    this.rule = rule;
    this.property = property;
  }

  @Override
  protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> own) {
    return new PreparingDeserializer(own, rule, property);
  }

  @Override
  public JsonDeserializer<?> createContextual(DeserializationContext context, BeanProperty at)
      throws JsonMappingException {
    return new PreparingDeserializer(
        context.handleSecondaryContextualization(_delegatee, at, context.getContextualType()),
        rule,
        at);
  }

  @Override
  public Object deserialize(JsonParser parser, DeserializationContext context) throws IOException {
    return _delegatee.deserialize(rule.prepare(parser, context, property), context);
  }

  /** Not every version of Jackson passes this call on. */
  @Override
  public Object getAbsentValue(DeserializationContext context) throws JsonMappingException {
    return _delegatee.getAbsentValue(context);
  }
}
