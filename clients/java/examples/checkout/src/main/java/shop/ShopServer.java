package shop;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import seriatim.client.CallException;
import seriatim.client.SeriatimClient;
import seriatim.client.SeriatimException;
import seriatim.client.Worker;
import seriatim.client.admin.DeleteGroupOptions;

/** The shop's web server. It keeps nothing in memory, so you can kill it, or run several. */
public final class ShopServer {
  private static final System.Logger LOG = System.getLogger("shop");
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern PATH = Pattern.compile("/customers/([\\w-]{1,64})(.*)");
  private static final int BODY_BYTES_MAX = 4096;
private static final String INVALID = "The request is not valid.";

  private final SeriatimClient client;
  private final Shop shop;

  ShopServer(SeriatimClient client, Shop shop) {
    this.client = client;
    this.shop = shop;
  }

  /** Reads the variables PORT, SERIATIM_ENDPOINTS and PAYMENT_SECONDS. */
  public static void main(String[] arguments) throws IOException {
    Map<String, String> variables = System.getenv();
    // A load balancer reuses an idle connection for 60 s, so the server must keep it longer.
    System.setProperty("sun.net.httpserver.idleInterval", "75");
    // A taken port must end the program before the worker's thread keeps it alive.
    int port = Integer.parseInt(variables.getOrDefault("PORT", "8080"));
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);

    var client =
        SeriatimClient.builder(
                variables.getOrDefault("SERIATIM_ENDPOINTS", "127.0.0.1:7101").split(","))
            .build();
    var shop =
        new Shop(
            client,
            Duration.ofSeconds(Long.parseLong(variables.getOrDefault("PAYMENT_SECONDS", "60"))));
    Worker worker = shop.startWorker();
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  try (client) {
                    worker.close();
                  }
                }));

    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext("/", new ShopServer(client, shop)::serve);
    server.start();
    System.out.println("The shop is at http://127.0.0.1:" + server.getAddress().getPort() + "/");
    try {
      worker.ended().join();
    } finally {
      server.stop(0);
    }
  }

  void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      try {
        route(exchange);
      } catch (JacksonException error) {
        refuse(exchange, 400, INVALID);
      } catch (SeriatimException error) {
        fail(exchange, error);
      }
    }
  }

  private void route(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    if (path.equals("/")) {
      try (InputStream page = ShopServer.class.getResourceAsStream("/page.html")) {
        respond(exchange, 200, "text/html; charset=utf-8", page.readAllBytes());
      }
      return;
    }
    // A real shop takes the customer from the login.
    Matcher parts = PATH.matcher(path);
    switch (parts.matches() ? exchange.getRequestMethod() + " " + parts.group(2) : "") {
      case "POST /orders" -> request(exchange, parts.group(1), "place");
      case "POST /payments" -> request(exchange, parts.group(1), "pay");
      case "GET /events" -> new EventStream(exchange).serve(client, parts.group(1));
      case "DELETE " -> delete(exchange, parts.group(1));
      default -> refuse(exchange, 404, "There is no such page.");
    }
  }

  private void request(HttpExchange exchange, String customer, String type) throws IOException {
    String key = exchange.getRequestHeaders().getFirst("Idempotency-Key");
    byte[] body = exchange.getRequestBody().readNBytes(BODY_BYTES_MAX + 1);
    if (key == null) {
      refuse(exchange, 400, "The header Idempotency-Key is missing.");
    } else if (body.length > BODY_BYTES_MAX) {
      refuse(exchange, 413, "The body has more than " + BODY_BYTES_MAX + " bytes.");
    } else if (JSON.readTree(body) instanceof ObjectNode fields) {
      Answer answer =
          shop.request(customer, key, JSON.treeToValue(fields.put("type", type), Event.class));
      respond(exchange, answer.ok() ? 200 : 409, answer);
    } else {
      refuse(exchange, 400, INVALID);
    }
  }

  private void delete(HttpExchange exchange, String customer) throws IOException {
    var options = new DeleteGroupOptions().why("the customer asked");
    respond(
        exchange,
        200,
        Map.of(
            "existed",
            client.admin().deleteGroup(Shop.CUSTOMERS.name(), customer, options).existed()));
  }

  /** An error's text is for the log. The customer gets one of ours. */
  private static void fail(HttpExchange exchange, SeriatimException error) throws IOException {
    LOG.log(Level.WARNING, "A request has failed: {0}", error.getMessage());
    if (error instanceof CallException stored) {
      // The request is stored, so the code says nothing against it.
      switch (error.errorCode()) {
        case INVALID_MESSAGE ->
            refuse(exchange, 500, withoutReply(stored));
        case NO_REPLY, UNKNOWN_SUBSCRIPTION, UNKNOWN_TOPIC ->
            refuse(exchange, 424, withoutReply(stored));
        default -> refuse(exchange, 202, "We have your request, but no answer yet.");
      }
      return;
    }
    switch (error.errorCode()) {
      case ID_REUSED -> refuse(exchange, 422, "We already have another request with this key, and did not take this one." + " Please check your orders.");
      case INVALID_ARGUMENT -> refuse(exchange, 400, INVALID);
      default -> refuse(exchange, 503, "The shop is not available.");
    }
  }

  private static String withoutReply(CallException error) {
    return switch (error.stepOutcome()) {
      case COMMITTED -> "We have handled your request, but cannot show the answer.";
      case NOT_COMMITTED -> "We did not carry out your request.";
      case UNKNOWN -> "Your request will get no answer. Please check your orders.";
    };
  }

  private static void refuse(HttpExchange exchange, int status, String why) throws IOException {
    respond(exchange, status, Map.of("why", why));
  }

  private static void respond(HttpExchange exchange, int status, Object body) throws IOException {
    respond(exchange, status, "application/json", JSON.writeValueAsBytes(body));
  }

  private static void respond(HttpExchange exchange, int status, String type, byte[] body)
      throws IOException {
    exchange.getResponseHeaders().set("Content-Type", type);
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
  }
}
