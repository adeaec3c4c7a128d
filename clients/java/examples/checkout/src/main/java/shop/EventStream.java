package shop;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import seriatim.client.ErrorCode;
import seriatim.client.ReadFrom;
import seriatim.client.SeriatimClient;
import seriatim.client.SeriatimException;
import seriatim.client.TypedReader;

/**
 * Passes on a customer's updates as server-sent events, after the last one that the browser has.
 * Only an event ends with an empty line, because some libraries fail at a block without data.
 */
final class EventStream {
  private static final System.Logger LOG = System.getLogger("shop");
  private static final Pattern ID_IN_QUERY = Pattern.compile("(?:^|&)lastEventId=([^&]+)");
  private static final String BEGINNING = "0:0";

  /** Only a write shows that a visitor has left. It also keeps a proxy from closing the stream. */
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(15);

  private final HttpExchange exchange;

  EventStream(HttpExchange exchange) {
    this.exchange = exchange;
  }

  void serve(SeriatimClient client, String customer) throws IOException {
    exchange.getResponseHeaders().set("Content-Type", "text/event-stream");
    exchange.getResponseHeaders().set("Cache-Control", "no-store, no-transform");
    // Without this header, nginx holds the events back.
    exchange.getResponseHeaders().set("X-Accel-Buffering", "no");
    exchange.sendResponseHeaders(200, 0);
    write("retry: 1000\n");
    try (TypedReader<Event> reader = open(client.reader(Shop.CUSTOMERS).group(customer))) {
      while (!reader.hasEnded()) {
        Optional<TypedReader.Entry<Event>> next = reader.poll(KEEP_ALIVE);
        if (next.isPresent() && next.get().value() instanceof Event.Update) {
          writeEvent("message", reader.position().orElseThrow(), next.get().message().text());
        } else {
          write(":\n");
        }
      }
    } catch (SeriatimException error) {
      LOG.log(Level.WARNING, "The events of " + customer + " have ended", error);
    }
  }

  private TypedReader<Event> open(TypedReader.Builder<Event> settings) {
    settings.onReset(reset -> writeReset(reset.position(), reset.reason()));
    // Each update is complete in itself, so the page can do without those that have expired.
    settings.onRemoved(count -> {});
    try {
      return settings.from(ReadFrom.position(lastEventId())).open();
    } catch (SeriatimException error) {
      ErrorCode code = error.errorCode();
      if (code != ErrorCode.INVALID_ARGUMENT && code != ErrorCode.OFFSET_OUT_OF_RANGE) {
        throw error;
      }
      // The browser's text is no position in this group.
      writeReset(BEGINNING, "replaced");
      return settings.from(ReadFrom.earliest()).open();
    }
  }

  /** A new EventSource can't set the header, so the page also puts its position into the query. */
  private String lastEventId() {
    String header = exchange.getRequestHeaders().getFirst("Last-Event-ID");
    if (header != null && !header.isEmpty()) {
      return header;
    }
    Matcher query = ID_IN_QUERY.matcher(Objects.toString(exchange.getRequestURI().getQuery(), ""));
    return query.find() ? query.group(1) : BEGINNING;
  }

  private void writeReset(String position, String reason) {
    writeEvent("reset", position, "{\"reason\":\"" + reason + "\"}");
  }

  private void writeEvent(String type, String id, String json) {
    write("event: " + type + "\nid: " + id + "\ndata: " + json + "\n\n");
  }

  private void write(String text) {
    try {
      exchange.getResponseBody().write(text.getBytes(StandardCharsets.UTF_8));
      exchange.getResponseBody().flush();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
