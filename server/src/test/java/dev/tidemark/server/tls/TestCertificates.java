package dev.tidemark.server.tls;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.jspecify.annotations.Nullable;

/** Certificates that are made once for all tests of a JVM. */
public final class TestCertificates {
  private static final Map<String, SelfSigned> MADE = new ConcurrentHashMap<>();

  private TestCertificates() {}

  public static SelfSigned node() {
    return of("node", "CN=node", "-ext", SelfSigned.LOCAL_NAMES);
  }

  /** The same subject and names with another key. */
  public static SelfSigned renewed() {
    return of("renewed", "CN=node", "-ext", SelfSigned.LOCAL_NAMES);
  }

  /** It names no host. */
  public static SelfSigned alice() {
    return of("alice", "CN=Alice,OU=Sales");
  }

  public static SelfSigned expired() {
    return of("expired", "CN=node", "-startdate", "-10d", "-validity", "1");
  }

  private static SelfSigned of(String name, String subject, String... options) {
    return MADE.computeIfAbsent(
        name,
        unused -> {
          try {
            return SelfSigned.create(subject, options);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  /** Configs for a node or a client, with the PEM text inline. */
  public static Map<String, String> configs(@Nullable SelfSigned own, SelfSigned... trusted) {
    Map<String, String> configs = new HashMap<>();
    if (own != null) {
      configs.put("ssl.keystore.type", "PEM");
      configs.put("ssl.keystore.key", own.keyPem());
      configs.put("ssl.keystore.certificate.chain", own.certificatePem());
    }
    for (SelfSigned one : trusted) {
      configs.put("ssl.truststore.type", "PEM");
      configs.merge("ssl.truststore.certificates", one.certificatePem(), String::concat);
    }
    return configs;
  }

  /** What Kafka's client makes of these configs. */
  public static SSLContext context(Map<String, String> configs) {
    DefaultSslEngineFactory factory = new DefaultSslEngineFactory();
    factory.configure(BrokerSecurityConfigs.CONFIG_DEF.parse(configs));
    return factory.sslContext();
  }
}
