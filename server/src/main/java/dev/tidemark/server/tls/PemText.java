package dev.tidemark.server.tls;

import dev.tidemark.config.EditedText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The PEM blocks of some files or of a config's value. Throws {@link UnusableStoreException}. */
final class PemText {
  /**
   * Matches a PEM block. As in Kafka, line breaks are optional, because a multi-line value in a
   * properties file loses them.
   */
  private static final Pattern BLOCK =
      Pattern.compile(
          "-+BEGIN\\s*([A-Z0-9 ]+?)-+\\s*(?:Proc-Type:\\s*4,ENCRYPTED\\s*DEK-Info:\\s*([\\w-]+),)?([^-]*)-+END");

  private static final List<String> KEY_ALGORITHMS =
      List.of("RSA", "EC", "EdDSA", "RSASSA-PSS", "DSA");

  private final String source;
  private final List<Block> blocks = new ArrayList<>();

  /**
   * One PEM block.
   *
   * @param cipher the cipher of a key in OpenSSL's traditional encryption, in which case the body
   *     starts with the IV; otherwise null
   */
  private record Block(String label, @Nullable String cipher, String body) {
    byte[] bytes() {
      return Base64.getDecoder().decode(body);
    }

    /** Returns the block in strict PEM form, with line breaks. */
    String text() {
      int iv = cipher == null ? 0 : cipher.startsWith("AES") ? 32 : 16;
      String header =
          cipher == null
              ? ""
              : "Proc-Type: 4,ENCRYPTED\nDEK-Info: %s,%s\n\n"
                  .formatted(cipher, body.substring(0, iv));
      return "-----BEGIN %1$s-----\n%2$s%3$s\n-----END %1$s-----\n"
          .formatted(label, header, body.substring(iv));
    }
  }

  /**
   * @param source the config's key, or the file, for messages
   */
  PemText(String source, String text) {
    this.source = source;
    Matcher block = BLOCK.matcher(text);
    while (block.find()) {
      blocks.add(new Block(block.group(1), block.group(2), block.group(3).replaceAll("\\s", "")));
    }
    if (text.split("-BEGIN", -1).length - 1 > blocks.size()) {
      throw new UnusableStoreException(
          source + " has a PEM block without its END line; it may be truncated");
    }
  }

  /** Returns the files that a location names: one file, or several separated by commas. */
  static List<Path> files(String location) {
    return Files.exists(Path.of(location))
        ? List.of(Path.of(location))
        : Arrays.stream(location.split(",", -1)).map(String::strip).map(Path::of).toList();
  }

  static PemText read(String key, String location) {
    StringBuilder text = new StringBuilder();
    for (Path file : files(location)) {
      try {
        text.append(EditedText.read(Files.newInputStream(file))).append('\n');
      } catch (EditedText.NotTextException e) {
        throw new UnusableStoreException(
            "%s names %s, which is not PEM text in UTF-8. Set the store's type, or convert a DER file with 'openssl x509 -inform DER' or 'openssl pkey -inform DER'"
                .formatted(key, file));
      } catch (IOException e) {
        throw new UnusableStoreException(
            "%s names %s, which does not exist or cannot be read by this user"
                .formatted(key, file));
      }
    }
    return new PemText(key + " (" + location + ")", text.toString());
  }

  /** Returns the distinct certificates; there is at least one. */
  List<X509Certificate> certificates() {
    List<X509Certificate> certificates = new ArrayList<>();
    for (Block block : blocks) {
      if (block.label().endsWith("CERTIFICATE")) {
        try {
          certificates.add(
              (X509Certificate)
                  CertificateFactory.getInstance("X.509")
                      .generateCertificate(new ByteArrayInputStream(block.bytes())));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
          throw new UnusableStoreException(
              "certificate %d in %s is damaged. Copy it again"
                  .formatted(certificates.size() + 1, source));
        }
      }
    }
    if (certificates.isEmpty()) {
      throw new UnusableStoreException(
          source + " has no PEM certificate. Add it, or name its file after a comma");
    }
    return certificates.stream().distinct().toList();
  }

  /** Returns the only private key. The password is ignored if the key is not encrypted. */
  PrivateKey privateKey(@Nullable String password) {
    List<Block> keys = blocks.stream().filter(one -> one.label().endsWith("PRIVATE KEY")).toList();
    if (keys.size() != 1) {
      throw new UnusableStoreException(
          keys.isEmpty()
              ? source + " has no PEM private key. Add it, or name its file after a comma"
              : source
                  + " has "
                  + keys.size()
                  + " private keys. Keep only the one that matches the certificate");
    }
    Block key = keys.get(0);
    if (key.label().startsWith("OPENSSH")) {
      throw new UnusableStoreException(
          source + " has an OpenSSH key. Convert it with 'ssh-keygen -p -m PKCS8 -f FILE'");
    }
    boolean encrypted = key.cipher() != null || key.label().startsWith("ENCRYPTED");
    if (encrypted && password == null) {
      throw new UnusableStoreException(
          "the private key in %s is encrypted. Set ssl.key.password, or decrypt it with 'openssl pkey -in FILE'"
              .formatted(source));
    }
    byte[] pkcs8;
    try {
      pkcs8 =
          key.label().equals("PRIVATE KEY")
              ? key.bytes()
              : OpenSslKeys.toPkcs8(key.text(), password == null ? "" : password);
    } catch (IOException | RuntimeException e) {
      throw new UnusableStoreException(
          encrypted
              ? "the private key in %s cannot be decrypted. Check ssl.key.password, or decrypt it with 'openssl pkey -in FILE'"
                  .formatted(source)
              : "the private key in %s is damaged. Check it with 'openssl pkey -check -in FILE'"
                  .formatted(source));
    }
    return decode(pkcs8);
  }

  private PrivateKey decode(byte[] pkcs8) {
    for (String algorithm : KEY_ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
      } catch (GeneralSecurityException expected) {
        // It is a key of another algorithm.
      }
    }
    throw new UnusableStoreException(
        "the private key in %s is damaged, or is not RSA, EdDSA or EC with a named curve. Convert explicit curve parameters with 'openssl pkey -ec_param_enc named_curve -in FILE'"
            .formatted(source));
  }
}
