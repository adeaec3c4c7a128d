package seriatim.client.serde;

import com.fasterxml.jackson.databind.JsonMappingException;

/** A value would change. Jackson adds the path. The text has the remedy, and quotes no data. */
final class InexactValue extends JsonMappingException {
  private static final long serialVersionUID = 1L;

  InexactValue(String problem) {
    super(null, problem);
  }
}
