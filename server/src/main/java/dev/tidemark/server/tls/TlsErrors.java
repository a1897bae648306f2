package dev.tidemark.server.tls;

import static java.util.stream.Collectors.joining;

import io.netty.handler.ssl.NotSslRecordException;
import java.security.UnrecoverableKeyException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Adds remedies to TLS errors. The exception's type selects the remedy where it can. Both engines
 * report a wrong host name, an alert and a failed negotiation only as text, and so does Kafka a
 * missing or superfluous store password.
 */
public final class TlsErrors {
  private static final int MAX_MESSAGE_CHARS = 300;

  /** The first remedy with a phrase that occurs in the error message is used. */
  private static final List<Remedy> REMEDIES =
      List.of(
          new Remedy(
              "The peer's certificate is for another host: add the host that is dialed to its subject alternative names, or dial a name that it lists.",
              "subject alternative",
              "no name matching"),
          new Remedy(
              "The client sent no certificate, but ssl.client.auth is required: set ssl.keystore.location on the client, with a certificate from a CA that this listener trusts.",
              "empty client certificate",
              "empty server certificate",
              "peer_did_not_return_a_certificate"),
          new Remedy(
              "The peer rejected this side's certificate, or wants one: check the peer's trust store, and the host names and dates in the certificate.",
              "certificate_unknown",
              "bad_certificate",
              "unknown_ca",
              "certificate_required",
              "certificate_expired"),
          new Remedy( // BoringSSL's alert when the trust manager rejects a chain
              "The peer may have rejected this side's certificate: its log has the cause.",
              "internal_error"),
          new Remedy(
              "Both sides need a common entry in ssl.enabled.protocols and ssl.cipher.suites.",
              "protocol_version",
              "not enabled or supported",
              "not accepted by",
              "in common",
              "unsupported_protocol"));

  private record Remedy(String text, List<String> phrases) {
    Remedy(String text, String... phrases) {
      this(text, List.of(phrases));
    }
  }

  private TlsErrors() {}

  /**
   * Returns the cause and remedy of a failed handshake or an invalid TLS record, as one line that
   * ends with a period.
   */
  public static String ofConnection(Throwable failure) {
    if (hasCause(failure, NotSslRecordException.class)) { // its message may quote a password
      return "the peer does not speak TLS. Set security.protocol=SSL or SASL_SSL on a Kafka client, and use https:// for HTTP.";
    }
    return (rootMessage(failure) + ". " + remedy(failure)).stripTrailing();
  }

  /**
   * Whether BoringSSL fails like this with a server that has no TLS 1.3, or whose key or chain it
   * cannot verify.
   */
  static boolean mayNeedJdkEngine(String reason) {
    String text = reason.toLowerCase(Locale.ROOT);
    return Stream.of("handshake_failure", "internal_error", "algorithm", "key_usage", "protocol")
        .anyMatch(text::contains);
  }

  private static String remedy(Throwable failure) {
    if (hasCause(failure, CertificateExpiredException.class)
        || hasCause(failure, CertificateNotYetValidException.class)) {
      return "The peer's certificate has expired or is not valid yet: renew it, or check the clocks.";
    }
    if (hasCause(failure, CertPathBuilderException.class)
        || hasCause(failure, CertPathValidatorException.class)) {
      return "The peer's certificate is not trusted: add the CA that signed it to ssl.truststore.location.";
    }
    String messages =
        causes(failure).map(Throwable::getMessage).collect(joining(" ")).toLowerCase(Locale.ROOT);
    return REMEDIES.stream()
        .filter(remedy -> remedy.phrases.stream().anyMatch(messages::contains))
        .map(Remedy::text)
        .findFirst()
        .orElse("");
  }

  private static boolean hasCause(Throwable failure, Class<? extends Throwable> type) {
    return causes(failure).anyMatch(type::isInstance);
  }

  private static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause);
  }

  /** Returns the cause and remedy for a key store or trust store that cannot be loaded. */
  public static String ofLoading(Throwable failure) {
    StringBuilder text = new StringBuilder();
    String remedy =
        "Check ssl.keystore.type and ssl.truststore.type (PEM, PKCS12 or JKS, in capitals; the default is JKS)";
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnusableStoreException) {
        return String.valueOf(cause.getMessage());
      }
      String message = oneLine(cause);
      if (text.indexOf(message) < 0) {
        text.append(text.isEmpty() ? "" : ": ").append(message);
      }
      if (message.contains("key store password is not specified")) {
        remedy =
            "For a PEM file set ssl.keystore.type=PEM, in capitals; PKCS12 and JKS need ssl.keystore.password";
      } else if (cause instanceof UnrecoverableKeyException || message.contains("password")) {
        remedy = "Check ssl.keystore.password, ssl.key.password and ssl.truststore.password";
      } else if (cause instanceof IllegalArgumentException) {
        remedy = "Check ssl.enabled.protocols and ssl.cipher.suites";
      }
    }
    return text + ". " + remedy;
  }

  public static String rootMessage(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return oneLine(root);
  }

  /** Sanitizes the message, which can quote what a peer sent. */
  private static String oneLine(Throwable failure) {
    String message =
        Objects.toString(failure.getMessage(), failure.getClass().getSimpleName())
            .replaceAll("\\p{Cntrl}+", " ")
            .replaceAll("[. ]+$", "");
    return message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS));
  }
}
