package dev.tidemark.server.tls;

import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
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

  /** A certificate for this machine, with a key that these options of keytool describe. */
  public static SelfSigned withKey(String options) {
    return of(options, "CN=other", (options + " -ext " + SelfSigned.LOCAL_NAMES).split(" ", -1));
  }

  public static SelfSigned expired() {
    return of("expired", "CN=node", "-startdate", "-10d", "-validity", "1");
  }

  /**
   * A CA, and an expired certificate that it signed; the key store is left in {@code directory}.
   */
  public static List<SelfSigned> authorityAndExpired(Path directory) throws Exception {
    Path file = directory.resolve("authority.p12");
    char[] password = "temporary".toCharArray();
    for (String options :
        List.of(
            "-alias ca -dname CN=ca -ext bc:c -startdate -20d -validity 40",
            "-alias old -dname CN=old -signer ca -startdate -10d -validity 1")) {
      ProcessBuilder keytool =
          new ProcessBuilder(
              System.getProperty("java.home") + "/bin/keytool", "-keystore", file.toString());
      String common = "-J-XX:TieredStopAtLevel=1 -genkeypair -keyalg EC -storepass temporary ";
      keytool.command().addAll(List.of((common + options).split(" ")));
      Ran.of(keytool, "").requireSuccess();
    }
    KeyStore store = KeyStore.getInstance(file.toFile(), password);
    List<SelfSigned> made = new ArrayList<>();
    for (String alias : List.of("ca", "old")) {
      made.add(
          new SelfSigned(
              SelfSigned.pem("PRIVATE KEY", store.getKey(alias, password).getEncoded()),
              SelfSigned.pem("CERTIFICATE", store.getCertificate(alias).getEncoded())));
    }
    return made;
  }

  private static SelfSigned of(String name, String subject, String... options) {
    return MADE.computeIfAbsent(
        name,
        _ -> {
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

  /** The context that Kafka's client builds from these configs. */
  public static SSLContext context(Map<String, String> configs) {
    DefaultSslEngineFactory factory = new DefaultSslEngineFactory();
    factory.configure(BrokerSecurityConfigs.CONFIG_DEF.parse(configs));
    return factory.sslContext();
  }
}
