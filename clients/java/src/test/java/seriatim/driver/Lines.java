package seriatim.driver;

import com.google.gson.Gson;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import seriatim.client.CallException;
import seriatim.client.SeriatimException;

/** The driver's output: one JSON object on each line. */
final class Lines {
  static final Gson JSON = new Gson();

  private static final PrintStream OUT =
      new PrintStream(new FileOutputStream(FileDescriptor.out), false, StandardCharsets.UTF_8);

  private Lines() {}

  static void write(Map<String, ?> line) {
    OUT.println(JSON.toJson(line));
  }

  static void answer(Command command, Map<String, ?> fields, Throwable thrown) {
    var line = new HashMap<String, Object>(Map.of("id", command.id(), "ok", thrown == null));
    if (thrown == null) {
      line.putAll(fields);
    } else {
      var error = SeriatimException.from(thrown);
      line.put("code", error.code());
      line.put(
          "outcome",
          error.outcome() == SeriatimException.Outcome.UNKNOWN ? "unknown" : "not-applied");
      line.put("message", error.getMessage());
      error.firstReceipt().ifPresent(first -> line.put("firstReceipt", first));
      if (error instanceof CallException stored) {
        line.put("receipt", stored.receipt());
        stored.reason().ifPresent(reason -> line.put("reason", reason));
        line.put(
            "stepOutcome", stored.stepOutcome().name().toLowerCase(Locale.ROOT).replace('_', '-'));
      }
    }
    write(line);
  }
}
