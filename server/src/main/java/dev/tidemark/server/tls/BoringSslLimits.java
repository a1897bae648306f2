package dev.tidemark.server.tls;

import io.netty.handler.ssl.OpenSsl;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.config.SslConfigs;
import org.jspecify.annotations.Nullable;

/** Finds the configs, JVM settings and keys that only the JDK's engine can honor. */
final class BoringSslLimits {
  static final String TLS_13 = "TLSv1.3";

  /** BoringSSL cannot disable any of these. */
  private static final Set<String> TLS_13_SUITES =
      Set.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  private static final List<String> JDK_KEYS =
      List.of(SslConfigs.SSL_PROVIDER_CONFIG, SslConfigs.SSL_SECURE_RANDOM_IMPLEMENTATION_CONFIG);
  private static final List<String> MANAGER_KEYS =
      List.of(
          SslConfigs.SSL_KEYMANAGER_ALGORITHM_CONFIG, SslConfigs.SSL_TRUSTMANAGER_ALGORITHM_CONFIG);

  /** The JDK's own. Another may have keys outside the store, or leave host names to the engine. */
  private static final Set<String> MANAGERS = Set.of("SUNX509", "NEWSUNX509", "PKIX");

  private static final int DIGITAL_SIGNATURE_BIT = 0;
  private static final Set<String> STORE_TYPES = Set.of("JKS", "PKCS12");
  private static final Set<Integer> CURVE_BITS = Set.of(256, 384);
  private static final String SIGNATURES = "SHA(1|224|256|384|512)with(RSA|ECDSA)|RSASSA-PSS";

  private BoringSslLimits() {}

  /**
   * Returns why a listener needs the JDK's engine, or null if it does not.
   *
   * @param template a server engine of the JDK, with the listener's configs applied
   */
  static @Nullable String obstacle(
      Map<String, Object> configs, SSLEngine template, @Nullable KeyStore keys)
      throws GeneralSecurityException {
    String policy = JvmTlsPolicy.obstacle();
    if (policy != null) {
      return policy;
    }
    if (!OpenSsl.isAvailable()) {
      return "BoringSSL's native library is missing for this platform, or cannot be loaded from java.io.tmpdir";
    }
    for (String key : JDK_KEYS) {
      if (configs.get(key) != null) {
        return key + " is set";
      }
    }
    for (String key : MANAGER_KEYS) {
      if (configs.get(key) instanceof String name
          && !MANAGERS.contains(name.toUpperCase(Locale.ROOT))) {
        return key + " is " + name;
      }
    }
    if (!List.of(template.getEnabledProtocols()).contains(TLS_13)) {
      return "TLS 1.3 is not enabled";
    }
    if (!List.of(template.getEnabledCipherSuites()).containsAll(TLS_13_SUITES)) {
      return "BoringSSL cannot offer only some of the suites of TLS 1.3";
    }
    return keys == null ? null : obstacle(keys);
  }

  private static @Nullable String obstacle(KeyStore keys) throws GeneralSecurityException {
    if (!STORE_TYPES.contains(keys.getType().toUpperCase(Locale.ROOT))) {
      return "a key store of type " + keys.getType() + " may not release its key";
    }
    int count = 0;
    for (String alias : Collections.list(keys.aliases())) {
      Certificate[] chain = keys.getCertificateChain(alias);
      if (chain != null && ++count > 1) {
        return "the key store has several keys";
      }
      if (chain != null && !maySign((X509Certificate) chain[0])) {
        return "the certificate's key usage lacks digitalSignature";
      }
      if (chain != null && !isVerifiable(chain)) {
        return "BoringSSL needs an RSA, P-256 or P-384 key, in a chain that is signed with RSA or ECDSA";
      }
    }
    return null;
  }

  /** BoringSSL always checks this; the JDK does not if a peer trusts the certificate itself. */
  private static boolean maySign(X509Certificate own) {
    boolean[] usage = own.getKeyUsage();
    return usage == null || usage[DIGITAL_SIGNATURE_BIT];
  }

  private static boolean isVerifiable(Certificate[] chain) {
    PublicKey key = chain[0].getPublicKey();
    boolean isKnownKey =
        key instanceof ECPublicKey curve
            ? CURVE_BITS.contains(curve.getParams().getCurve().getField().getFieldSize())
            : key.getAlgorithm().equals("RSA");
    return isKnownKey
        && Arrays.stream(chain)
            .allMatch(one -> ((X509Certificate) one).getSigAlgName().matches(SIGNATURES));
  }
}
