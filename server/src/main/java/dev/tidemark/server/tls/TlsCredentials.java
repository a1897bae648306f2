package dev.tidemark.server.tls;

import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.Placeholders;
import dev.tidemark.config.SecurityConfigs;
import dev.tidemark.server.config.ConfigProviders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.network.ConnectionMode;
import org.apache.kafka.common.security.auth.SslEngineFactory;
import org.apache.kafka.common.security.ssl.SslFactory;
import org.jspecify.annotations.Nullable;

/** A validated, immutable snapshot of one listener's key store and trust store. */
final class TlsCredentials {
  private static final List<String> FILE_KEYS =
      List.of(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG, SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG);

  private final String listener;
  private final Map<String, Object> configs;
  private final SslEngineFactory stores;
  private final ListenerEngines engines;
  private final @Nullable X509Certificate certificate;
  private final boolean trustedItself;

  /** How a node uses a listener. */
  enum Use {
    /** The node only connects to this listener on other nodes, so a certificate is optional. */
    CALL,
    SERVE,
    /** The node's peers use the same configs, so it must trust its own certificate. */
    INTER_BROKER
  }

  /** Reads the files; throws {@link InvalidConfigException} with the cause and the remedy. */
  TlsCredentials(String listener, Map<String, Object> configs, Use use, EngineChoice choice) {
    this.listener = listener;
    this.configs = configs;
    for (String key : FILE_KEYS) {
      for (Path file : files(configs, key)) {
        if (!Files.isReadable(file)) {
          throw invalid(
              "%s names %s, which does not exist or cannot be read by this user"
                  .formatted(key, file));
        }
      }
    }
    try {
      this.stores = load(false);
    } catch (KafkaException | IllegalArgumentException e) {
      throw invalid(TlsErrors.ofLoading(e));
    }
    CheckedEngineFactory checked = stores instanceof CheckedEngineFactory own ? own : null;
    this.certificate =
        CheckedEngineFactory.chainOf(stores.keystore()).stream().findFirst().orElse(null);
    this.trustedItself = checked != null && checked.trustsItself();
    String invalidReason = certificate == null ? null : Chains.invalidReason(certificate);
    if (invalidReason != null) {
      throw invalid(invalidReason);
    }
    if (certificate == null && use != Use.CALL && checked != null) {
      throw invalid(
          "it has no private key and certificate. Set ssl.keystore.location and ssl.keystore.type (PEM, PKCS12 or JKS), for all listeners or with the prefix "
              + SecurityConfigs.prefixOf(listener));
    }
    if (use == Use.INTER_BROKER) {
      try {
        SslEngineFactory _ = load(true);
      } catch (KafkaException e) {
        throw invalid(
            "brokers could not connect to each other, because a handshake with this broker's own certificate fails (%s). Put the CA that signed it in ssl.truststore.location; with ssl.client.auth, the certificate must also allow clientAuth"
                .formatted(TlsErrors.rootMessage(e)));
      }
    }
    this.engines = new ListenerEngines(stores, configs, choice);
  }

  private SslEngineFactory load(boolean triesHandshake) {
    SslFactory factory = new SslFactory(ConnectionMode.SERVER, null, triesHandshake);
    factory.configure(configs);
    SslEngineFactory loaded = factory.sslEngineFactory();
    // Unknown protocols and cipher suites are only rejected when an engine is made.
    SSLEngine _ = loaded.createServerSslEngine("", 0);
    return loaded;
  }

  private InvalidConfigException invalid(String reason) {
    return new InvalidConfigException(
        "Cannot use TLS on listener " + listener + ": " + reason + ".");
  }

  /** Parses the {@code ssl.*} keys among a listener's configs, and adds Kafka's defaults. */
  static Map<String, Object> parse(Map<String, String> texts) {
    Map<String, String> own = new HashMap<>(texts);
    own.keySet().removeIf(key -> !key.startsWith("ssl.") && !Placeholders.isProviderKey(key));
    Map<String, Object> configs =
        BrokerSecurityConfigs.CONFIG_DEF.parse(ConfigProviders.resolveAll(own));
    configs.putIfAbsent(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG, CheckedEngineFactory.class);
    return configs;
  }

  private static List<Path> files(Map<String, Object> configs, String key) {
    return configs.get(key) instanceof String location ? PemText.files(location) : List.of();
  }

  /**
   * Returns a fingerprint that changes with the PEM text, and when a file is rewritten or replaced,
   * even through a link.
   */
  static List<Object> fileVersions(Map<String, Object> configs) {
    List<Object> versions = new ArrayList<>();
    Placeholders.PEM_KEYS.forEach(key -> versions.add(configs.getOrDefault(key, "")));
    for (String key : FILE_KEYS) {
      for (Path file : files(configs, key)) {
        try {
          BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
          versions.add(
              "%s %d %s %b"
                  .formatted(
                      attributes.fileKey(),
                      attributes.size(),
                      attributes.lastModifiedTime(),
                      Files.isReadable(file)));
        } catch (IOException e) {
          versions.add(e.toString()); // the error is reported when the file is loaded
        }
      }
    }
    return versions;
  }

  /** Whether the trust store accepted the key store's chain when they were loaded. */
  boolean trustedItself() {
    return trustedItself;
  }

  ListenerEngines engines() {
    return engines;
  }

  boolean hasTrustStore() {
    return stores.truststore() != null;
  }

  Optional<X509Certificate> certificate() {
    return Optional.ofNullable(certificate);
  }

  static String subject(X509Certificate certificate) {
    return certificate.getSubjectX500Principal().getName();
  }

  static Instant expiry(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }
}
