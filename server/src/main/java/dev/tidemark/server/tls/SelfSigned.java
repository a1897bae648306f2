package dev.tidemark.server.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNamesBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A key and its self-signed certificate, for development and tests.
 *
 * @param keyPem the private key, unencrypted PKCS#8
 * @param certificatePem what peers put in their trust store
 */
public record SelfSigned(String keyPem, String certificatePem) {
  /** Valid for ten years, for this machine's loopback addresses and for {@code hosts}. */
  public static SelfSigned create(String subject, String... hosts) throws IOException {
    var names = new GeneralNamesBuilder();
    names.addName(new GeneralName(GeneralName.dNSName, "localhost"));
    names.addName(new GeneralName(GeneralName.iPAddress, "127.0.0.1"));
    names.addName(new GeneralName(GeneralName.iPAddress, "::1"));
    for (String host : hosts) {
      names.addName(new GeneralName(GeneralName.dNSName, host));
    }
    try {
      KeyPair keys = KeyPairGenerator.getInstance("EC").generateKeyPair();
      var name = new X500Principal(subject);
      Instant start = Instant.now().minus(Duration.ofDays(1));
      byte[] certificate =
          new JcaX509v3CertificateBuilder(
                  name,
                  BigInteger.valueOf(new SecureRandom().nextLong(1, Long.MAX_VALUE)),
                  Date.from(start),
                  Date.from(start.plus(Duration.ofDays(3_650))),
                  name,
                  keys.getPublic())
              .addExtension(Extension.subjectAlternativeName, false, names.build())
              .addExtension(
                  Extension.subjectKeyIdentifier,
                  false,
                  new JcaX509ExtensionUtils().createSubjectKeyIdentifier(keys.getPublic()))
              .build(new JcaContentSignerBuilder("SHA384withECDSA").build(keys.getPrivate()))
              .getEncoded();
      return new SelfSigned(
          pem("PRIVATE KEY", keys.getPrivate().getEncoded()), pem("CERTIFICATE", certificate));
    } catch (GeneralSecurityException | OperatorCreationException e) {
      throw new IOException("cannot create a certificate: " + e.getMessage(), e);
    }
  }

  static String pem(String label, byte[] der) {
    String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n".formatted(label, body);
  }

  /** The content of a key store of type PEM. */
  public String keyStorePem() {
    return keyPem + certificatePem;
  }

  @Override
  public String toString() {
    return certificatePem;
  }
}
