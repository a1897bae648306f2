package dev.tidemark.server.tls;

import static dev.tidemark.server.tls.TlsCredentials.expiry;
import static dev.tidemark.server.tls.TlsCredentials.subject;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/** Orders and checks certificate chains. Throws {@link UnusableStoreException}. */
final class Chains {
  private static final Map<String, String> SIGNATURES =
      Map.of("EC", "SHA256withECDSA", "EdDSA", "EdDSA", "DSA", "SHA256withDSA");

  private Chains() {}

  /**
   * Returns the chain in order: first the key's certificate, then the issuer of each preceding
   * certificate. Among duplicates, a currently valid certificate is preferred.
   */
  static List<X509Certificate> order(PrivateKey key, List<X509Certificate> certificates) {
    List<X509Certificate> rest = new ArrayList<>(certificates);
    X509Certificate next = best(rest.stream().filter(one -> belongs(key, one)));
    if (next == null) {
      throw mismatch(certificates.get(0));
    }
    List<X509Certificate> chain = new ArrayList<>();
    while (next != null) {
      X509Certificate last = next;
      chain.add(last);
      rest.removeIf(one -> one.getPublicKey().equals(last.getPublicKey()));
      next = signs(last, last) ? null : best(rest.stream().filter(one -> signs(one, last)));
      if (next == null && !rest.isEmpty() && !signs(last, last)) {
        throw new UnusableStoreException(
            "the chain has %s, but lacks %s, which signed %s. Add that certificate"
                .formatted(subject(rest.get(0)), last.getIssuerX500Principal(), subject(last)));
      }
    }
    return chain;
  }

  private static @Nullable X509Certificate best(Stream<X509Certificate> candidates) {
    return candidates
        .max(
            Comparator.comparing((X509Certificate one) -> invalidReason(one) == null)
                .thenComparing(TlsCredentials::expiry))
        .orElse(null);
  }

  private static boolean signs(X509Certificate issuer, X509Certificate certificate) {
    try {
      certificate.verify(issuer.getPublicKey());
      return issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /**
   * Whether the key matches the certificate. Without this check a node would start despite a
   * mismatch, and every client would report a bad signature.
   */
  static boolean belongs(PrivateKey key, X509Certificate certificate) {
    if (key instanceof RSAKey own) {
      return certificate.getPublicKey() instanceof RSAKey other
          && own.getModulus().equals(other.getModulus());
    }
    String algorithm = SIGNATURES.get(key.getAlgorithm());
    if (algorithm == null) {
      return true; // a key of another provider cannot be checked
    }
    byte[] signed;
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(certificate.getSignature());
      signed = signature.sign();
    } catch (GeneralSecurityException e) {
      throw new UnusableStoreException(
          "Java cannot sign with the private key (%s). Use RSA, Ed25519, or the curve P-256, P-384 or P-521"
              .formatted(TlsErrors.rootMessage(e)));
    }
    try {
      Signature check = Signature.getInstance(algorithm);
      check.initVerify(certificate.getPublicKey());
      check.update(certificate.getSignature());
      return check.verify(signed);
    } catch (GeneralSecurityException e) {
      return false; // the certificate has another kind of key
    }
  }

  static UnusableStoreException mismatch(X509Certificate certificate) {
    return new UnusableStoreException(
        "the private key does not belong to the certificate %s. Use the key that the certificate was requested with"
            .formatted(subject(certificate)));
  }

  /**
   * Checks the validity dates of the intermediate CAs. Root CAs are skipped, because peers use
   * their own copy of a root, even if the chain has a cross-signed version of it.
   */
  static void requireValidIssuers(List<X509Certificate> chain, Predicate<X500Principal> isRoot) {
    for (int i = 1; i < chain.size(); i++) {
      X509Certificate issuer = chain.get(i);
      String reason = invalidReason(issuer);
      if (reason != null
          && !signs(issuer, issuer)
          && (i == 1 || !isRoot.test(issuer.getSubjectX500Principal()))) {
        throw new UnusableStoreException("in the key store's chain, " + reason);
      }
    }
  }

  /** Returns why the certificate is not valid at this time, or null if it is valid. */
  static @Nullable String invalidReason(X509Certificate certificate) {
    Instant now = Instant.now();
    Instant start = certificate.getNotBefore().toInstant();
    if (now.isAfter(expiry(certificate))) {
      return "the certificate %s expired at %s. Renew it"
          .formatted(subject(certificate), expiry(certificate));
    }
    return now.isBefore(start)
        ? "the certificate %s is not valid before %s. Check this machine's clock"
            .formatted(subject(certificate), start)
        : null;
  }
}
