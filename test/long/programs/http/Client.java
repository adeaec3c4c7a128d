import java.io.ByteArrayInputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;

/** Java's client offers an upgrade to HTTP/2 in each request, and names no content type. */
public class Client {
  public static void main(String[] arguments) throws Exception {
    var client = HttpClient.newHttpClient();
    var send = HttpRequest.newBuilder(URI.create(arguments[0]));
    var call = HttpRequest.newBuilder(URI.create(arguments[1]));
    var events = HttpRequest.newBuilder(URI.create(arguments[2]));
    var text = BodyHandlers.ofString();

    client.send(send.POST(BodyPublishers.ofString("whole")).build(), text);
    client.send(send.POST(inChunks("x".repeat(100_000))).build(), text);
    client.send(send.expectContinue(true).POST(inChunks("expected")).build(), text);
    System.out.println(client.send(call.POST(inChunks("called")).build(), text).body());
    try (var lines = client.send(events.build(), BodyHandlers.ofLines()).body()) {
      System.out.println(lines.filter(line -> line.contains("called")).findFirst().orElseThrow());
    }
  }

  private static BodyPublisher inChunks(String value) {
    return BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(value.getBytes()));
  }
}
