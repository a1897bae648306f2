package dev.tidemark.server.tls;

import java.security.Provider;
import java.security.Security;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the JVM's TLS settings that BoringSSL would ignore. It lists what is known to be harmless,
 * so a setting that a later JDK adds costs speed and not protection. It does not compare with the
 * JDK's {@code java.security} file, which operators and distributions edit.
 */
final class JvmTlsPolicy {
  private static final String DISABLED_ALGORITHMS = "jdk.tls.disabledAlgorithms";
  private static final String KEY_LIMITS = "jdk.tls.keyLimits";
  private static final String PREFERRED_PROVIDERS = "jdk.security.provider.preferred";
  private static final String INCLUDE = "include ";

  /** Restrictions that hold anyway, because BoringSSL only gets TLS 1.3 with elliptic curves. */
  private static final Pattern ALREADY_DISABLED =
      Pattern.compile(
          String.join(
              "|",
              "SSLv\\w+|TLSv1(\\.[12])?|DTLSv[.\\d]+",
              "(SSL|TLS)_\\w+_WITH_\\w+|TLS_RSA_\\*",
              "(RC4|DES|3DES|MD5)\\w*|anon|NULL|ECDH",
              "(DSA|DH|DiffieHellman)( keySize .*)?|EC keySize < 224|secp256k1",
              "\\w+_sha1 usage HandshakeSignature"),
          Pattern.CASE_INSENSITIVE);

  private static final Set<String> JDK_PROVIDERS =
      Set.of("SUN", "SunRsaSign", "SunEC", "SunJSSE", "SunJCE");

  private JvmTlsPolicy() {}

  /** Returns why the JVM's settings need the JDK's engine, or null if they do not. */
  static @Nullable String obstacle() {
    return systemProperty()
        .or(JvmTlsPolicy::securityProperty)
        .or(JvmTlsPolicy::provider)
        .orElse(null);
  }

  private static Optional<String> systemProperty() {
    return System.getProperties().stringPropertyNames().stream()
        .filter(key -> key.startsWith("jdk.tls.") || key.startsWith("jsse."))
        .sorted()
        .findFirst()
        .map(key -> key + " is set");
  }

  private static Optional<String> securityProperty() {
    return Stream.of(
            entries(DISABLED_ALGORITHMS)
                .flatMap(JvmTlsPolicy::expand)
                .filter(entry -> !ALREADY_DISABLED.matcher(entry).matches())
                .map(entry -> DISABLED_ALGORITHMS + " has " + entry),
            entries(KEY_LIMITS)
                .filter(entry -> !entry.endsWith(" KeyUpdate 2^37")) // the JDK's default
                .map(entry -> KEY_LIMITS + " has " + entry),
            entries(PREFERRED_PROVIDERS).map(entry -> PREFERRED_PROVIDERS + " has " + entry))
        .flatMap(reasons -> reasons)
        .findFirst();
  }

  /** A provider ahead of one of the JDK's own, such as a FIPS module, is meant to replace it. */
  private static Optional<String> provider() {
    return Arrays.stream(Security.getProviders())
        .limit(JDK_PROVIDERS.size())
        .map(Provider::getName)
        .filter(name -> !JDK_PROVIDERS.contains(name))
        .findFirst()
        .map(name -> "the security provider " + name + " takes the place of one of the JDK's");
  }

  private static Stream<String> expand(String entry) {
    return entry.startsWith(INCLUDE)
        ? entries(entry.substring(INCLUDE.length()))
        : Stream.of(entry);
  }

  private static Stream<String> entries(String key) {
    return Arrays.stream(Objects.toString(Security.getProperty(key), "").split(",", -1))
        .map(entry -> entry.strip().replaceAll("\\s+", " "))
        .filter(entry -> !entry.isEmpty());
  }
}
