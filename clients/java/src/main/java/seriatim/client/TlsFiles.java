package seriatim.client;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads PEM files for each new connection. While they are being replaced, it gives the last good
 * ones.
 */
final class TlsFiles implements Supplier<ChannelCredentials> {
  private static final Pattern PRIVATE_KEY =
      Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END PRIVATE KEY-----");

  private final Path authority;
  private final Path certificate;
  private final Path key;
  private final Log log = new Log();
  private volatile ChannelCredentials lastGood;

  /** Without an authority, the JVM's authorities count. Certificate and key may both be null. */
  TlsFiles(Path authority, Path certificate, Path key) {
    this.authority = authority;
    this.certificate = certificate;
    this.key = key;
    try {
      lastGood = read();
    } catch (IOException | GeneralSecurityException error) {
      throw new SeriatimException(
          ErrorCode.INVALID_ARGUMENT, "the TLS files are not usable: " + error, false, error);
    }
  }

  @Override
  public ChannelCredentials get() {
    try {
      lastGood = read();
    } catch (IOException | GeneralSecurityException error) {
      log.warn(() -> "The TLS files are not usable, so the client keeps the last ones: " + error);
    }
    return lastGood;
  }

  private ChannelCredentials read() throws IOException, GeneralSecurityException {
    var builder = TlsChannelCredentials.newBuilder();
    if (authority != null) {
      byte[] trusted = Files.readAllBytes(authority);
      firstCertificate(trusted);
      builder.trustManager(new ByteArrayInputStream(trusted));
    }
    if (certificate != null) {
      byte[] chain = Files.readAllBytes(certificate);
      byte[] secret = Files.readAllBytes(key);
      requirePair(firstCertificate(chain).getPublicKey(), secret);
      builder.keyManager(new ByteArrayInputStream(chain), new ByteArrayInputStream(secret));
    }
    return builder.build();
  }

  private static Certificate firstCertificate(byte[] pem) throws CertificateException {
    var all =
        CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(pem));
    return all.stream()
        .findFirst()
        .orElseThrow(() -> new CertificateException("a file has no certificate"));
  }

  /** The two files can't be replaced at the same moment. */
  private static void requirePair(PublicKey publicKey, byte[] pem) throws GeneralSecurityException {
    Matcher block = PRIVATE_KEY.matcher(new String(pem, StandardCharsets.US_ASCII));
    if (!block.find()) {
      throw new InvalidKeyException("the key is not in the format PKCS #8");
    }
    PKCS8EncodedKeySpec encoded;
    try {
      encoded = new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(block.group(1)));
    } catch (IllegalArgumentException error) {
      throw new InvalidKeyException("the key is not valid base64", error);
    }
    String algorithm = publicKey.getAlgorithm();
    var signature =
        Signature.getInstance(
            switch (algorithm) {
              case "RSA" -> "SHA256withRSA";
              case "EC" -> "SHA256withECDSA";
              default -> algorithm;
            });
    signature.initSign(KeyFactory.getInstance(algorithm).generatePrivate(encoded));
    byte[] signed = signature.sign();
    signature.initVerify(publicKey);
    if (!signature.verify(signed)) {
      throw new InvalidKeyException("the key does not belong to the certificate");
    }
  }
}
