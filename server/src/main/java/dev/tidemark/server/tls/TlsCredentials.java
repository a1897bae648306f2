package dev.tidemark.server.tls;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.Placeholders;
import dev.tidemark.config.SecurityConfigs;
import dev.tidemark.server.config.ConfigProviders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.network.ConnectionMode;
import org.apache.kafka.common.security.auth.SslEngineFactory;
import org.apache.kafka.common.security.ssl.SslFactory;
import org.jspecify.annotations.Nullable;

/** One listener's key store and trust store as they were at one moment, checked. Immutable. */
final class TlsCredentials {
  private static final List<String> FILE_KEYS =
      List.of(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG, SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG);

  private static final Map<String, String> SIGNATURES =
      Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA", "EdDSA", "EdDSA");

  private final String listener;
  private final Map<String, Object> configs;
  private final SslEngineFactory engines;
  private final @Nullable X509Certificate certificate;

  /** What a node does with a listener. */
  enum Use {
    /** It only connects to it on other nodes, and may do without a certificate. */
    CALL,
    SERVE,
    /** Its peers use the same configs, so it must trust its own certificate. */
    INTER_BROKER
  }

  /** Reads the files; throws {@link InvalidConfigException} with the cause and the remedy. */
  TlsCredentials(String listener, Map<String, Object> configs, Use use) {
    this.listener = listener;
    this.configs = configs;
    for (String key : FILE_KEYS) {
      if (configs.get(key) instanceof String file && !Files.isReadable(Path.of(file))) {
        throw invalid(
            "%s names %s, which does not exist or cannot be read by this user"
                .formatted(key, file));
      }
    }
    try {
      this.engines = load(false);
      this.certificate = checkedCertificate(engines.keystore());
    } catch (KafkaException | GeneralSecurityException | IllegalArgumentException e) {
      throw invalid(TlsErrors.ofLoading(e));
    }
    if (certificate == null && use != Use.CALL && !hasCustomEngine()) {
      throw invalid(
          "it has no private key and certificate. Set ssl.keystore.location and ssl.keystore.type (PEM, PKCS12 or JKS), for all listeners or with the prefix "
              + SecurityConfigs.prefixOf(listener));
    }
    if (use == Use.INTER_BROKER) {
      try {
        SslEngineFactory unused = load(true);
      } catch (KafkaException e) {
        throw invalid(
            "brokers could not connect to each other, because a handshake with this broker's own certificate fails (%s). Put the CA that signed it in ssl.truststore.location; with ssl.client.auth, the certificate must also allow clientAuth"
                .formatted(TlsErrors.rootMessage(e)));
      }
    }
  }

  private SslEngineFactory load(boolean triesHandshake) {
    SslFactory factory = new SslFactory(ConnectionMode.SERVER, null, triesHandshake);
    factory.configure(configs);
    SslEngineFactory loaded = factory.sslEngineFactory();
    // Unknown protocols and cipher suites are only rejected when an engine is made.
    SSLEngine unused = loaded.createServerSslEngine("", 0);
    return loaded;
  }

  private boolean hasCustomEngine() {
    return configs.get(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG) != null;
  }

  /** Of several keys the one that is valid longest; null without any. */
  private @Nullable X509Certificate checkedCertificate(@Nullable KeyStore store)
      throws GeneralSecurityException {
    if (store == null) {
      return null;
    }
    List<X509Certificate> certificates = new ArrayList<>();
    for (String alias : Collections.list(store.aliases())) {
      if (store.isKeyEntry(alias) && store.getCertificate(alias) instanceof X509Certificate own) {
        requireMatch((PrivateKey) store.getKey(alias, keyPassword()), own);
        certificates.add(own);
      }
    }
    X509Certificate latest =
        certificates.stream().max(Comparator.comparing(TlsCredentials::expiry)).orElse(null);
    Instant now = Instant.now();
    if (latest != null && now.isAfter(expiry(latest))) {
      throw invalid(
          "the certificate %s expired at %s. Renew it".formatted(subject(latest), expiry(latest)));
    }
    if (latest != null && now.isBefore(latest.getNotBefore().toInstant())) {
      throw invalid(
          "the certificate %s is not valid before %s. Check this machine's clock"
              .formatted(subject(latest), latest.getNotBefore().toInstant()));
    }
    return latest;
  }

  private char @Nullable [] keyPassword() {
    Object password = configs.get(SslConfigs.SSL_KEY_PASSWORD_CONFIG);
    password = password != null ? password : configs.get(SslConfigs.SSL_KEYSTORE_PASSWORD_CONFIG);
    return password instanceof Password set ? set.value().toCharArray() : null;
  }

  /** Otherwise the node would start, and every client would report a bad signature. */
  private void requireMatch(PrivateKey key, X509Certificate own) throws GeneralSecurityException {
    String algorithm = SIGNATURES.get(key.getAlgorithm());
    if (algorithm == null) {
      return;
    }
    Signature signature = Signature.getInstance(algorithm);
    signature.initSign(key);
    signature.update(own.getEncoded());
    byte[] signed = signature.sign();
    Signature check = Signature.getInstance(algorithm);
    check.initVerify(own.getPublicKey());
    check.update(own.getEncoded());
    if (!check.verify(signed)) {
      throw invalid(
          "the private key does not belong to the certificate %s. Use the key that the certificate was requested with, and put the node's certificate first in the chain"
              .formatted(subject(own)));
    }
  }

  private InvalidConfigException invalid(String why) {
    return new InvalidConfigException("Cannot use TLS on listener " + listener + ": " + why + ".");
  }

  /** Parses the {@code ssl.*} keys among a listener's configs, and adds Kafka's defaults. */
  static Map<String, Object> parse(Map<String, String> texts) {
    Map<String, String> own = new HashMap<>(texts);
    own.keySet().removeIf(key -> !key.startsWith("ssl.") && !Placeholders.isProviderKey(key));
    return BrokerSecurityConfigs.CONFIG_DEF.parse(ConfigProviders.resolveAll(own));
  }

  /** A value that changes when one of the files is rewritten or replaced, also through a link. */
  static List<String> fileVersions(Map<String, Object> configs) {
    List<String> versions = new ArrayList<>();
    for (String key : FILE_KEYS) {
      if (configs.get(key) instanceof String file) {
        try {
          BasicFileAttributes now = Files.readAttributes(Path.of(file), BasicFileAttributes.class);
          versions.add(
              now.fileKey()
                  + " "
                  + now.size()
                  + " "
                  + now.lastModifiedTime()
                  + " "
                  + Files.isReadable(Path.of(file)));
        } catch (IOException e) {
          versions.add(e.toString()); // loading reports it
        }
      }
    }
    return versions;
  }

  SSLEngine serverEngine() {
    return engines.createServerSslEngine(null, -1);
  }

  SSLEngine clientEngine(String host, int port) {
    Object verification = configs.get(SslConfigs.SSL_ENDPOINT_IDENTIFICATION_ALGORITHM_CONFIG);
    return engines.createClientSslEngine(host, port, (String) requireNonNull(verification));
  }

  boolean hasTrustStore() {
    return engines.truststore() != null;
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
