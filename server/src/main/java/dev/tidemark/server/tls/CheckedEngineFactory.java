package dev.tidemark.server.tls;

import static org.apache.kafka.common.config.SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG;
import static org.apache.kafka.common.config.SslConfigs.SSL_KEYMANAGER_ALGORITHM_CONFIG;
import static org.apache.kafka.common.config.SslConfigs.SSL_KEYSTORE_CERTIFICATE_CHAIN_CONFIG;
import static org.apache.kafka.common.config.SslConfigs.SSL_KEYSTORE_KEY_CONFIG;
import static org.apache.kafka.common.config.SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG;
import static org.apache.kafka.common.config.SslConfigs.SSL_KEYSTORE_PASSWORD_CONFIG;
import static org.apache.kafka.common.config.SslConfigs.SSL_KEYSTORE_TYPE_CONFIG;
import static org.apache.kafka.common.config.SslConfigs.SSL_KEY_PASSWORD_CONFIG;
import static org.apache.kafka.common.config.SslConfigs.SSL_TRUSTMANAGER_ALGORITHM_CONFIG;
import static org.apache.kafka.common.config.SslConfigs.SSL_TRUSTSTORE_CERTIFICATES_CONFIG;
import static org.apache.kafka.common.config.SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG;
import static org.apache.kafka.common.config.SslConfigs.SSL_TRUSTSTORE_PASSWORD_CONFIG;
import static org.apache.kafka.common.config.SslConfigs.SSL_TRUSTSTORE_TYPE_CONFIG;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import javax.security.auth.x500.X500Principal;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.jspecify.annotations.Nullable;

/**
 * Extends Kafka's SSL engine factory, for listeners and for the clients that commands create. It
 * also reads the PEM keys and chains that Kafka rejects, and it rejects stores with which no
 * handshake can succeed.
 */
public final class CheckedEngineFactory extends DefaultSslEngineFactory {
  /** For a store that exists only in memory. */
  private static final char[] NO_PASSWORD = {};

  private Map<String, ?> configs = Map.of();
  private @Nullable KeyStore pemKeys;

  /** Instantiated by Kafka. */
  public CheckedEngineFactory() {}

  /**
   * Makes a client with these configs use this factory, unless the configs already name a factory.
   */
  public static void addTo(Map<? super String, ? super String> configs) {
    configs.putIfAbsent(SSL_ENGINE_FACTORY_CLASS_CONFIG, CheckedEngineFactory.class.getName());
  }

  @Override
  public void configure(Map<String, ?> given) {
    configs = given;
    Map<String, Object> forKafka = new HashMap<>(given);
    try {
      if (PEM_TYPE.equals(text(SSL_KEYSTORE_TYPE_CONFIG))) {
        pemKeys = readPemKeys();
        forKafka.keySet().removeIf(key -> key.matches("ssl\\.key(store)?\\..*"));
      }
      String trusted = text(SSL_TRUSTSTORE_LOCATION_CONFIG);
      if (PEM_TYPE.equals(text(SSL_TRUSTSTORE_TYPE_CONFIG))
          && trusted != null
          && text(SSL_TRUSTSTORE_CERTIFICATES_CONFIG) == null) {
        forKafka.remove(SSL_TRUSTSTORE_LOCATION_CONFIG);
        forKafka.remove(SSL_TRUSTSTORE_PASSWORD_CONFIG);
        forKafka.put(SSL_TRUSTSTORE_CERTIFICATES_CONFIG, readPemTrust(trusted));
      }
      super.configure(forKafka);
      if (pemKeys != null) {
        sslContext().init(keys(pemKeys).getKeyManagers(), trustManagers().getTrustManagers(), null);
      }
      check();
    } catch (GeneralSecurityException | IOException e) {
      throw new KafkaException(e);
    }
  }

  private @Nullable KeyStore readPemKeys() throws GeneralSecurityException, IOException {
    String location = text(SSL_KEYSTORE_LOCATION_CONFIG);
    String key = text(SSL_KEYSTORE_KEY_CONFIG);
    String chain = text(SSL_KEYSTORE_CERTIFICATE_CHAIN_CONFIG);
    if (location == null && key == null && chain == null) {
      return null;
    }
    PemText keyText;
    PemText chainText;
    if (location != null && key == null && chain == null) {
      keyText = PemText.read(SSL_KEYSTORE_LOCATION_CONFIG, location);
      chainText = keyText;
    } else if (location == null && key != null && chain != null) {
      keyText = new PemText(SSL_KEYSTORE_KEY_CONFIG, key);
      chainText = new PemText(SSL_KEYSTORE_CERTIFICATE_CHAIN_CONFIG, chain);
    } else {
      throw new UnusableStoreException(
          "set either ssl.keystore.location, or both ssl.keystore.key and ssl.keystore.certificate.chain");
    }
    PrivateKey privateKey = keyText.privateKey(keyPassword());
    // Not PKCS12, which would derive a key just to encrypt the entry.
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry(
        "kafka",
        privateKey,
        NO_PASSWORD,
        Chains.order(privateKey, chainText.certificates()).toArray(Certificate[]::new));
    return store;
  }

  private static Password readPemTrust(String location) throws GeneralSecurityException {
    StringBuilder text = new StringBuilder();
    for (X509Certificate one :
        PemText.read(SSL_TRUSTSTORE_LOCATION_CONFIG, location).certificates()) {
      text.append(SelfSigned.pem("CERTIFICATE", one.getEncoded()));
    }
    return new Password(text.toString());
  }

  private void check() throws GeneralSecurityException {
    if (truststore() != null && trustManager(truststore()).getAcceptedIssuers().length == 0) {
      throw new UnusableStoreException(
          "the trust store %s has no CA that Java accepts, as after 'openssl pkcs12 -export -nokeys'. Add the CA with 'keytool -importcert', or use its PEM file with ssl.truststore.type=PEM"
              .formatted(text(SSL_TRUSTSTORE_LOCATION_CONFIG)));
    }
    KeyStore store = keystore();
    if (store == null) {
      return;
    }
    char[] secret = keySecret();
    for (String alias : Collections.list(store.aliases())) {
      if (store.isKeyEntry(alias)
          && store.getCertificate(alias) instanceof X509Certificate own
          && store.getKey(alias, secret) instanceof PrivateKey key
          && !Chains.belongs(key, own)) {
        throw Chains.mismatch(own);
      }
    }
    Chains.requireValidIssuers(chainOf(store), this::isRoot);
  }

  /**
   * Returns the certificate chain of the key whose certificate expires last; empty if the store has
   * no key.
   */
  static List<X509Certificate> chainOf(@Nullable KeyStore store) {
    if (store == null) {
      return List.of();
    }
    List<List<X509Certificate>> chains = new ArrayList<>();
    try {
      for (String alias : Collections.list(store.aliases())) {
        Certificate[] chain = store.getCertificateChain(alias);
        if (chain != null && chain.length > 0) {
          chains.add(Arrays.stream(chain).map(X509Certificate.class::cast).toList());
        }
      }
    } catch (GeneralSecurityException e) {
      throw new KafkaException(e);
    }
    return chains.stream()
        .max(Comparator.comparing(chain -> TlsCredentials.expiry(chain.get(0))))
        .orElse(List.of());
  }

  private boolean isRoot(X500Principal subject) {
    return Stream.of(trustManager(truststore()), trustManager(null))
        .flatMap(manager -> Arrays.stream(manager.getAcceptedIssuers()))
        .anyMatch(root -> root.getSubjectX500Principal().equals(subject));
  }

  /**
   * Whether a trust store is configured and accepts this key store's chain as a server certificate.
   */
  boolean trustsItself() {
    List<X509Certificate> chain = chainOf(keystore());
    if (truststore() == null || chain.isEmpty()) {
      return false;
    }
    try {
      trustManager(truststore())
          // The auth type that TLS 1.3 passes.
          .checkServerTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /** Null without a key store. */
  @Nullable KeyManagerFactory keyManagers() throws GeneralSecurityException {
    KeyStore store = keystore();
    return store == null ? null : keys(store);
  }

  private KeyManagerFactory keys(KeyStore store) throws GeneralSecurityException {
    KeyManagerFactory keys =
        KeyManagerFactory.getInstance(
            text(SSL_KEYMANAGER_ALGORITHM_CONFIG, KeyManagerFactory.getDefaultAlgorithm()));
    keys.init(store, keySecret());
    return keys;
  }

  private char[] keySecret() {
    String password = pemKeys == null ? keyPassword() : null;
    return password == null ? NO_PASSWORD : password.toCharArray();
  }

  TrustManagerFactory trustManagers() {
    return trust(truststore());
  }

  private X509TrustManager trustManager(@Nullable KeyStore store) {
    return (X509TrustManager) trust(store).getTrustManagers()[0];
  }

  /**
   * Creates a trust manager factory for the store, or for the JVM's default CAs if the store is
   * null.
   */
  private TrustManagerFactory trust(@Nullable KeyStore store) {
    try {
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(
              text(SSL_TRUSTMANAGER_ALGORITHM_CONFIG, TrustManagerFactory.getDefaultAlgorithm()));
      factory.init(store);
      return factory;
    } catch (GeneralSecurityException e) {
      throw new KafkaException(e);
    }
  }

  @Override
  public @Nullable KeyStore keystore() {
    return pemKeys == null ? super.keystore() : pemKeys;
  }

  private @Nullable String keyPassword() {
    String own = text(SSL_KEY_PASSWORD_CONFIG);
    return own == null ? text(SSL_KEYSTORE_PASSWORD_CONFIG) : own;
  }

  private String text(String key, String defaultValue) {
    String text = text(key);
    return text == null ? defaultValue : text;
  }

  private @Nullable String text(String key) {
    Object value = configs.get(key);
    return value instanceof Password secret ? secret.value() : (String) value;
  }
}
