package dev.tidemark.server.tls;

import io.netty.util.NetUtil;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.jspecify.annotations.Nullable;

/** Checks that a listener's renewed stores keep the properties that peers rely on. */
final class Renewal {
  private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;
  private static final Pattern COMMON_NAME = Pattern.compile("(?:^|,)CN=([^,]+)");

  private Renewal() {}

  /**
   * Returns why the new stores are rejected, with the remedy; null if they can be used.
   *
   * @param host the listener's advertised host, or empty
   */
  static @Nullable String rejectionReason(
      TlsCredentials before, TlsCredentials after, Map<String, Object> configs, String host) {
    String oldSubject = before.certificate().map(TlsCredentials::subject).orElse("none");
    String newSubject = after.certificate().map(TlsCredentials::subject).orElse("none");
    if (!oldSubject.equals(newSubject)
        && !Boolean.TRUE.equals(configs.get(BrokerSecurityConfigs.SSL_ALLOW_DN_CHANGES_CONFIG))) {
      // The subject is the node's principal, so a different subject could lock the node out of its
      // cluster.
      return "the certificate's subject changed from %s to %s. Restart the node, or set ssl.allow.dn.changes=true"
          .formatted(oldSubject, newSubject);
    }
    if (before.certificate().isEmpty() || after.certificate().isEmpty()) {
      return null;
    }
    X509Certificate old = before.certificate().get();
    X509Certificate renewed = after.certificate().get();
    try {
      if (allowsServers(old) && !allowsServers(renewed)) {
        return "the new certificate's extended key usage lacks serverAuth. Issue it for a server";
      }
      if (allowsSigning(old) && !allowsSigning(renewed)) {
        return "the new certificate's key usage lacks digitalSignature. Issue it with that usage";
      }
      if (matchesHost(old, host)
          && !matchesHost(renewed, host)
          && !Boolean.TRUE.equals(
              configs.get(BrokerSecurityConfigs.SSL_ALLOW_SAN_CHANGES_CONFIG))) {
        return "the new certificate no longer names the advertised host %s. Add it as a subject alternative name (IP: for an address, else DNS:), or set ssl.allow.san.changes=true"
            .formatted(host);
      }
    } catch (CertificateParsingException e) {
      return "the new certificate's extensions cannot be read: " + TlsErrors.rootMessage(e);
    }
    if (before.trustedItself() && !after.trustedItself()) {
      return "the trust store accepted this node's chain before, and would not now. Add the missing intermediate CA to the chain or the new CA to the trust store; if the change is intended, restart the node";
    }
    return null;
  }

  private static boolean allowsServers(X509Certificate certificate)
      throws CertificateParsingException {
    List<String> usages = certificate.getExtendedKeyUsage();
    return usages == null || usages.contains(SERVER_AUTH);
  }

  private static boolean allowsSigning(X509Certificate certificate) {
    boolean[] usages = certificate.getKeyUsage();
    return usages == null || usages[0];
  }

  /**
   * Matches the host as Java's clients do: an IP address needs an IP entry, and the CN is used only
   * if the certificate has no DNS names.
   */
  private static boolean matchesHost(X509Certificate certificate, String host)
      throws CertificateParsingException {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    if (address != null) {
      return alternativeNames(certificate, IP_ADDRESS).stream()
          .map(NetUtil::createByteArrayFromIpAddressString)
          .anyMatch(other -> Arrays.equals(address, other));
    }
    List<String> names = alternativeNames(certificate, DNS_NAME);
    Matcher common = COMMON_NAME.matcher(TlsCredentials.subject(certificate));
    if (names.isEmpty() && common.find()) {
      names = List.of(common.group(1));
    }
    String wildcard = host.replaceFirst("^[^.]+", "*");
    return names.stream()
        .anyMatch(name -> name.equalsIgnoreCase(host) || name.equalsIgnoreCase(wildcard));
  }

  private static List<String> alternativeNames(X509Certificate certificate, Integer type)
      throws CertificateParsingException {
    Collection<List<?>> names = certificate.getSubjectAlternativeNames();
    return names == null
        ? List.of()
        : names.stream()
            .filter(name -> type.equals(name.get(0)))
            .map(name -> String.valueOf(name.get(1)))
            .toList();
  }
}
