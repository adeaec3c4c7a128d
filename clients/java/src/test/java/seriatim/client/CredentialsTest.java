package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CredentialsTest extends WithFakeNode {
  @Test
  void asksTheSupplierForEachCallAndRetriesIfItFails() {
    var asked = new AtomicInteger();
    Supplier<String> tokens =
        () -> {
          if (asked.incrementAndGet() == 1) {
            throw new IllegalStateException("the vault is away");
          }
          return "token-" + asked;
        };
    try (var supplied = SeriatimClient.builder(node.endpoint()).tokenSupplier(tokens).build()) {
      supplied.admin().listTopics();
      supplied.admin().listTopics();
    }
    assertEquals(
        List.of("Bearer token-2", "Bearer token-2", "Bearer token-3", "Bearer token-4"),
        node.sent(Headers.AUTHORIZATION));
  }

  @Test
  void survivesAnErrorOfTheSupplierAndHidesItsText() {
    var credentials =
        new Credentials(
            InsecureChannelCredentials::create,
            () -> {
              throw new NoClassDefFoundError("secret");
            });
    var error = assertThrows(SeriatimException.class, credentials::newHeaders);
    assertNull(error.getCause());
    assertFalse(error.toString().contains("secret"));
  }

  @Test
  void makesNoCallWithoutTheSuppliersToken() {
    var credentials = new Credentials(InsecureChannelCredentials::create, () -> " ");
    assertEquals("UNAUTHENTICATED", refusal(credentials::newHeaders));
  }

  @Test
  void showsNoInvalidToken() {
    try (var invalid = SeriatimClient.builder(node.endpoint()).token("secret\nword").build()) {
      var error = assertThrows(SeriatimException.class, invalid.admin()::listTopics);
      assertEquals(ErrorCode.UNAUTHENTICATED, error.errorCode());
      assertFalse(error.toString().contains("secret"));
    }
  }

  @Test
  void takesNoProxyToLoopback() throws Exception {
    var asked = new ConcurrentLinkedQueue<URI>();
    ProxySelector before = ProxySelector.getDefault();
    ProxySelector.setDefault(
        new ProxySelector() {
          @Override
          public List<Proxy> select(URI target) {
            asked.add(target);
            return List.of(Proxy.NO_PROXY);
          }

          @Override
          public void connectFailed(URI target, SocketAddress address, IOException error) {}
        });
    try {
      client.admin().listTopics();
    } finally {
      ProxySelector.setDefault(before);
    }
    assertFalse(
        asked.stream().anyMatch(target -> node.endpoint().equals(target.getAuthority())),
        asked::toString);
  }

  @Test
  void keepsTheLastTlsFilesWhileTheyDoNotFitTogether(@TempDir Path folder) throws Exception {
    Path certificate = folder.resolve("certificate.pem");
    Path key = folder.resolve("key.pem");
    KeyStore.PrivateKeyEntry first = newPair(folder.resolve("first.p12"));
    KeyStore.PrivateKeyEntry second = newPair(folder.resolve("second.p12"));
    writePem(certificate, "CERTIFICATE", first.getCertificate().getEncoded());
    assertEquals("INVALID_ARGUMENT", refusal(() -> new TlsFiles(null, certificate, key)));
    writePem(key, "PRIVATE KEY", first.getPrivateKey().getEncoded());
    var files = new TlsFiles(certificate, certificate, key);
    ChannelCredentials good = files.get();

    Files.writeString(certificate, "");
    assertSame(good, files.get());
    writePem(certificate, "CERTIFICATE", second.getCertificate().getEncoded());
    assertSame(good, files.get());
    writePem(key, "PRIVATE KEY", second.getPrivateKey().getEncoded());
    assertArrayEquals(
        Files.readAllBytes(key), ((TlsChannelCredentials) files.get()).getPrivateKey());
  }

  private static KeyStore.PrivateKeyEntry newPair(Path store) throws Exception {
    String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
    var command =
        List.of(
            keytool,
            "-J-XX:TieredStopAtLevel=1",
            "-genkeypair",
            "-keyalg",
            "EC",
            "-dname",
            "CN=test",
            "-storepass",
            "for-tests",
            "-keystore",
            store.toString());
    assertEquals(0, new ProcessBuilder(command).start().waitFor());
    char[] password = "for-tests".toCharArray();
    return (KeyStore.PrivateKeyEntry)
        KeyStore.getInstance(store.toFile(), password)
            .getEntry("mykey", new KeyStore.PasswordProtection(password));
  }

  private static void writePem(Path file, String kind, byte[] bytes) throws IOException {
    Files.writeString(
        file,
        "-----BEGIN %s-----\n%s\n-----END %1$s-----\n"
            .formatted(kind, Base64.getMimeEncoder().encodeToString(bytes)));
  }
}
