package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.KeyDeserializer;
import java.io.IOException;

/** Warns when Jackson takes 128 to 255 for an unsigned byte. It refuses larger numbers. */
final class WrappedBytes {
  private WrappedBytes() {}

  static JsonParser watch(JsonParser own, DeserializationContext context, BeanProperty property) {
    return new JsonParserDelegate(own) {
      @Override
      public byte getByteValue() throws IOException {
        byte number = super.getByteValue();
        if (number != getIntValue()) {
          Losses.warn(context, property, "a byte above 127 becomes negative; declare an int");
        }
        return number;
      }
    };
  }

  static KeyDeserializer watchKeys(KeyDeserializer own) {
    return new KeyDeserializer() {
      @Override
      public Object deserializeKey(String text, DeserializationContext context) throws IOException {
        Object key = own.deserializeKey(text, context);
        if (key instanceof Byte number && number < 0 && !text.startsWith("-")) {
          Losses.warn(context, null, "a key above 127 becomes negative; declare an Integer");
        }
        return key;
      }
    };
  }
}
