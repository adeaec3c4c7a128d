package seriatim.client.serde;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.NumberSerializers;
import java.io.IOException;

/** Refuses NaN and infinity. JSON has neither, so Jackson would write a text instead. */
final class FiniteNumbers {
  private FiniteNumbers() {}

  static SimpleModule module() {
    return new SimpleModule("seriatim-finite-numbers")
        .addSerializer(Double.class, new Doubles())
        .addSerializer(double.class, new Doubles())
        .addSerializer(Float.class, new Floats())
        .addSerializer(float.class, new Floats());
  }

  private static Object finite(Object number) throws IOException {
    if (!Double.isFinite(((Number) number).doubleValue())) {
      throw new IOException("JSON has no " + number);
    }
    return number;
  }

  private static final class Doubles extends NumberSerializers.DoubleSerializer {
    private static final long serialVersionUID = 1L;

    Doubles() {
      super(Double.class);
    }

    @Override
    public void serialize(Object value, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      super.serialize(finite(value), out, provider);
    }
  }

  private static final class Floats extends NumberSerializers.FloatSerializer {
    private static final long serialVersionUID = 1L;

    @Override
    public void serialize(Object value, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      super.serialize(finite(value), out, provider);
    }
  }
}
