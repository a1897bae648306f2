package dev.tidemark.server.tls;

import dev.tidemark.testing.Ran;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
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
    return once("node", () -> SelfSigned.create("CN=node"));
  }

  /** The same subject and names with another key. */
  public static SelfSigned renewed() {
    return once("renewed", () -> SelfSigned.create("CN=node"));
  }

  /** It names no host. */
  public static SelfSigned alice() {
    return byKeytool("-dname CN=Alice,OU=Sales -validity 3650");
  }

  /** A certificate for this machine, with a key that these options of keytool describe. */
  public static SelfSigned withKey(String options) {
    return byKeytool("-dname CN=other -ext SAN=dns:localhost,ip:127.0.0.1,ip:::1 " + options);
  }

  public static SelfSigned expired() {
    return byKeytool("-dname CN=node -startdate -10d -validity 1");
  }

  /**
   * A CA, and an expired certificate that it signed; the key store is left in {@code directory}.
   */
  public static List<SelfSigned> authorityAndExpired(Path directory) throws Exception {
    Path file = directory.resolve("authority.p12");
    return List.of(
        addKey(file, "ca", "-dname CN=ca -ext bc:c -startdate -20d -validity 40"),
        addKey(file, "old", "-dname CN=old -signer ca -startdate -10d -validity 1"));
  }

  private static SelfSigned byKeytool(String options) {
    return once(
        options,
        () -> {
          Path file = Files.createTempDirectory("tidemark-certificate").resolve("key.p12");
          SelfSigned made = addKey(file, "key", options);
          Files.delete(file);
          Files.delete(file.getParent());
          return made;
        });
  }

  private static SelfSigned addKey(Path file, String alias, String options) throws Exception {
    ProcessBuilder keytool =
        new ProcessBuilder(
            System.getProperty("java.home") + "/bin/keytool", "-keystore", file.toString());
    String common = "-J-XX:TieredStopAtLevel=1 -genkeypair -keyalg EC -storepass temporary -alias ";
    keytool.command().addAll(List.of((common + alias + " " + options).split(" ")));
    Ran.of(keytool, "").requireSuccess();
    char[] password = "temporary".toCharArray();
    KeyStore store = KeyStore.getInstance(file.toFile(), password);
    return new SelfSigned(
        SelfSigned.pem("PRIVATE KEY", store.getKey(alias, password).getEncoded()),
        SelfSigned.pem("CERTIFICATE", store.getCertificate(alias).getEncoded()));
  }

  private static SelfSigned once(String name, Callable<SelfSigned> create) {
    return MADE.computeIfAbsent(
        name,
        _ -> {
          try {
            return create.call();
          } catch (Exception e) {
            throw new IllegalStateException(e);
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

  /** The context that Kafka's client builds from these configs. */
  public static SSLContext context(Map<String, String> configs) {
    DefaultSslEngineFactory factory = new DefaultSslEngineFactory();
    factory.configure(BrokerSecurityConfigs.CONFIG_DEF.parse(configs));
    return factory.sslContext();
  }
}
