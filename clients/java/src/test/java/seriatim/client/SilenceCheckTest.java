package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ClientInterceptors;
import io.grpc.InsecureChannelCredentials;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.GetCapabilitiesRequest;
import seriatim.proto.v1.GetCapabilitiesResponse;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SilenceCheckTest {
  /** It takes connections and answers nothing, as the host of a frozen node does. */
  private ServerSocket frozen;

  private FakeNode node;
  private Connections connections;

  @BeforeEach
  void start() throws IOException {
    frozen = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
    node = new FakeNode();
    connections =
        new Connections(
            List.of(endpoint(frozen), node.endpoint()),
            0,
            new Credentials(InsecureChannelCredentials::create, () -> "secret"));
  }

  @AfterEach
  void stop() throws IOException {
    connections.close();
    node.close();
    frozen.close();
  }

  @Test
  void endsAnAttemptAtASilentNodeBeforeItsDeadline() {
    var error = assertThrows(SeriatimException.class, this::attempt);
    assertEquals("PEER_UNREACHABLE", error.code());
    assertTrue(error.getMessage().contains("is silent"), error.getMessage());
    assertEquals(1_000, attempt().getMessageBytesMax());
  }

  @Test
  void findsANodeSilentOnlyIfItAloneGivesNoAnswer() throws IOException {
    var closed = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
    closed.close();
    assertFalse(connections.silence.compare(node.endpoint(), node.endpoint()));
    assertFalse(connections.silence.compare(endpoint(closed), node.endpoint()));
    assertFalse(connections.silence.compare(endpoint(frozen), endpoint(frozen)));
    assertTrue(connections.silence.compare(endpoint(frozen), node.endpoint()));
  }

  @Test
  void showsTheTokenInAProbe() {
    assertTrue(connections.silence.compare(endpoint(frozen), node.endpoint()));
    assertEquals("Bearer secret", node.headers.remove().get(Headers.AUTHORIZATION));
  }

  @Test
  void dropsTheVerdictIfTheNodeAnswersAnotherCall() throws Exception {
    var probed = new CountDownLatch(2);
    var silence =
        new SilenceCheck(
            List.of("suspect", "other"),
            endpoint -> {
              probed.countDown();
              return new CompletableFuture<>();
            });
    var verdict = CompletableFuture.supplyAsync(() -> silence.compare("suspect", "other"));
    probed.await();
    silence.heard("other");
    var channel =
        ClientInterceptors.intercept(
            connections.open(1).channel, new AnswerListener(() -> silence.heard("suspect")));
    BrokerGrpc.newBlockingStub(channel)
        .getCapabilities(GetCapabilitiesRequest.getDefaultInstance());
    assertFalse(verdict.get());
  }

  @Test
  void endsAVerdictWhenTheNodeAnswers() throws InterruptedException {
    while (!connections.silence.isSilent(endpoint(frozen))) {
      Thread.sleep(10);
    }
    connections.silence.heard(endpoint(frozen));
    assertFalse(connections.silence.isSilent(endpoint(frozen)));
  }

  @Test
  @Timeout(value = 25, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void restsOnlyAfterThreeVerdictsInARow() throws InterruptedException {
    var probes = new AtomicInteger();
    var silence = new AtomicReference<SilenceCheck>();
    silence.set(
        new SilenceCheck(
            List.of("a", "b", "c", "d"),
            endpoint -> {
              // Each check probes its suspect first, and then the other endpoint.
              if (probes.incrementAndGet() % 2 == 0) {
                silence.get().heard(endpoint);
              }
              return new CompletableFuture<>();
            }));
    for (String endpoint : List.of("a", "b", "c")) {
      while (!silence.get().isSilent(endpoint)) {
        Thread.sleep(10);
      }
    }
    assertFalse(silence.get().isSilent("d"));
    Thread.sleep(SilenceCheck.LOOK_MS);
    assertEquals(6, probes.get());
  }

  private GetCapabilitiesResponse attempt() {
    return connections.attemptShared(
        connections.shared(),
        30_000,
        channel ->
            BrokerGrpc.newBlockingStub(channel)
                .getCapabilities(GetCapabilitiesRequest.getDefaultInstance()));
  }

  private static String endpoint(ServerSocket socket) {
    return "127.0.0.1:" + socket.getLocalPort();
  }
}
