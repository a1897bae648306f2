package dev.tidemark.server.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.LogLines;
import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Key stores and trust stores as the openssl command writes them. */
@Tag("slow")
@Tag("security")
@ParameterizedClass
@ValueSource(strings = {"boringssl", "jdk"})
class OpenSslFilesTest {
  @Parameter String engine;
  @TempDir static Path files;

  @BeforeEach
  void useEngine() {
    TestEngines.use(engine);
  }

  @AfterEach
  void resetEngine() {
    TestEngines.reset();
  }

  @BeforeAll
  static void writeFiles() throws Exception {
    String script =
        """
        set -e
        CA='basicConstraints=critical,CA:true' HOST='subjectAltName=IP:127.0.0.1'
        issue() { # NAME KEY SUBJECT ISSUER DAYS EXTENSIONS
          printf "$6" > ext
          openssl req -new -key $2.key -subj /CN=$3 |
            openssl x509 -req -CA $4.crt -CAkey $4.key -days $5 -extfile ext -out $1.crt
        }
        for name in root ca ec; do openssl ecparam -name prime256v1 -genkey -out $name.key; done
        openssl genrsa -traditional -out rsa.key 2048
        openssl genpkey -algorithm ed25519 -out ed.key
        openssl req -x509 -key root.key -subj /CN=root -days 9 -addext $CA -out root.crt
        issue ca ca ca root 9 $CA
        issue old-ca ca ca root -1 $CA
        for name in rsa ec ed; do issue $name $name node ca 9 $HOST; done
        issue elsewhere ec node ca 9 subjectAltName=DNS:elsewhere.test
        issue client ec node ca 9 "$HOST\\nextendedKeyUsage=clientAuth"
        issue as-name ec node ca 9 subjectAltName=DNS:127.0.0.1
        issue no-signing ec node ca 9 "$HOST\\nkeyUsage=keyEncipherment"
        issue ipv6 ec node ca 9 subjectAltName=IP:::1
        issue no-names ec node ca 9 basicConstraints=CA:false
        P='-passout pass:s3cret'
        openssl pkey -in rsa.key -aes256 $P -out aes.key
        openssl pkcs8 -topk8 -in rsa.key -v2 des3 $P -out des3.key
        openssl pkcs8 -topk8 -in ec.key -scrypt $P -out scrypt.key
        openssl pkcs8 -topk8 -in ec.key -v1 PBE-SHA1-3DES $P -out v1.key
        openssl rsa -in rsa.key -traditional -aes128 $P -out rsa-aes.key
        openssl ec -in ec.key -des3 $P -out ec-des3.key
        openssl pkey -in ec.key -outform DER -out der.key
        openssl pkcs12 -export -nokeys -in root.crt $P -out no-ca.p12
        head -c 300 ca.crt > cut.crt
        """;
    Ran.of(new ProcessBuilder("sh", "-c", script).directory(files.toFile()), "").requireSuccess();
  }

  private static Path join(String target, String names) throws IOException {
    Path file = files.resolve(target);
    Files.write(file, new byte[0]);
    for (String name : names.split(" ", -1)) {
      Files.write(file, Files.readAllBytes(files.resolve(name)), StandardOpenOption.APPEND);
    }
    return file;
  }

  private static Map<String, String> configs(String keyStore) throws IOException {
    return new HashMap<>(
        Map.of(
            "ssl.keystore.type", "PEM",
            "ssl.keystore.location", join("node.pem", keyStore).toString(),
            "ssl.truststore.type", "PEM",
            "ssl.truststore.location", join("trust.pem", "root.crt").toString(),
            "ssl.client.auth", "required"));
  }

  /** Loading includes a handshake with itself, which needs the whole chain. */
  private static ListenerTls load(Map<String, String> configs) {
    return new ListenerTls("TLS", "127.0.0.1", configs, TlsCredentials.Use.INTER_BROKER);
  }

  @ParameterizedTest
  @CsvSource({
    "rsa.key rsa.crt ca.crt",
    "ec.key ec.crt ca.crt",
    "ed.key ed.crt ca.crt",
    "aes.key rsa.crt ca.crt",
    "des3.key rsa.crt ca.crt",
    "scrypt.key ec.crt ca.crt",
    "v1.key ec.crt ca.crt",
    "rsa-aes.key rsa.crt ca.crt",
    "ec-des3.key ec.crt ca.crt",
    "root.crt ca.crt ec.crt ec.key",
    "ec.key ec.crt root.crt ca.crt",
    "ec.key ec.crt ec.crt ca.crt",
    "ec.key ec.crt old-ca.crt ca.crt"
  })
  void aKeyStoreLoads(String parts) throws Exception {
    Map<String, String> configs = configs(parts);
    configs.put("ssl.key.password", "s3cret");

    try (LogLines log = new LogLines()) {
      load(configs).close();
      assertThat(log.with("uses the certificate CN=node")).hasSize(1);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "aes.key rsa.crt, , Set ssl.key.password",
    "aes.key rsa.crt, wrong, Check ssl.key.password",
    "rsa-aes.key rsa.crt, wrong, Check ssl.key.password",
    "der.key, , openssl pkey -inform DER",
    "ec.key, , has no PEM certificate",
    "ec.key rsa.key ec.crt, , 2 private keys",
    "ec.key rsa.crt, , does not belong",
    "ec.key ec.crt root.crt, , lacks CN=ca",
    "ec.key ec.crt cut.crt, , truncated",
    "ec.key ec.crt old-ca.crt, , CN=ca expired at"
  })
  void aFileThatCannotBeLoadedIsReported(String parts, String password, String expected)
      throws IOException {
    Map<String, String> configs = configs(parts);
    configs.compute("ssl.key.password", (key, none) -> password);

    assertThatThrownBy(() -> load(configs))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining(expected)
        .hasMessageNotContaining("wrong");
  }

  @ParameterizedTest
  @CsvSource({
    "node.pem, ec.key ec.crt old-ca.crt, CN=ca expired at",
    "node.pem, ec.key ec.crt, missing intermediate CA",
    "node.pem, ec.key elsewhere.crt ca.crt, advertised host 127.0.0.1",
    "node.pem, ec.key as-name.crt ca.crt, advertised host 127.0.0.1",
    "node.pem, ec.key client.crt ca.crt, lacks serverAuth",
    "node.pem, ec.key no-signing.crt ca.crt, lacks digitalSignature",
    "trust.pem, rsa.crt, new CA to the trust store",
    "trust.pem, ec.key, has no PEM certificate"
  })
  void aRenewalThatWouldLockClientsOutIsRejected(String file, String parts, String expected)
      throws Exception {
    ListenerTls tls =
        new ListenerTls(
            "TLS", "127.0.0.1", configs("ed.key ed.crt ca.crt"), TlsCredentials.Use.SERVE);
    join(file, parts);

    try (LogLines log = new LogLines()) {
      tls.reloadIfChanged();
      assertThat(log.with("stay in use")).singleElement().asString().contains(expected);
    }
  }

  @ParameterizedTest
  @CsvSource({"::1, ipv6.crt", "node, no-names.crt"})
  void aHostIsMatchedAsClientsDo(String host, String certificate) throws Exception {
    ListenerTls tls =
        new ListenerTls(
            "TLS", host, configs("ec.key ca.crt " + certificate), TlsCredentials.Use.SERVE);
    join("node.pem", "ec.key elsewhere.crt ca.crt");

    try (LogLines log = new LogLines()) {
      tls.reloadIfChanged();
      assertThat(log.with("stay in use")).singleElement().asString().contains("host " + host);
    }
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void separateFilesAreRenewed(boolean throughProvider) throws Exception {
    Map<String, String> configs = configs("ec.key");
    String both = join("tls.key", "ec.key") + "," + join("tls.crt", "ec.crt ca.crt");
    configs.put("ssl.keystore.location", both);
    if (throughProvider) {
      configs.remove("ssl.keystore.location");
      configs.put("config.providers", "dir");
      configs.put(
          "config.providers.dir.class",
          "org.apache.kafka.common.config.provider.DirectoryConfigProvider");
      configs.put("ssl.keystore.key", "${dir:" + files + ":tls.key}");
      configs.put("ssl.keystore.certificate.chain", "${dir:" + files + ":tls.crt}");
    }
    ListenerTls tls = load(configs);

    try (LogLines log = new LogLines()) {
      tls.reloadIfChanged();
      join("tls.key", "rsa.key");
      tls.reloadIfChanged();
      tls.reloadIfChanged();
      assertThat(log.with("does not belong")).hasSize(1);
      join("tls.crt", "rsa.crt ca.crt");
      tls.reloadIfChanged();
      assertThat(log.with("reloaded")).hasSize(1);
    }
  }

  @Test
  void commandsReadTheSameFilesAndNameATrustStoreWithoutACa(@TempDir Path data) throws Exception {
    Map<String, String> configs = configs("ed.key ed.crt ca.crt");
    configs.putAll(Map.of("listeners", "SSL://127.0.0.1:0", "log.dirs", data.toString()));
    Map<String, String> noCa =
        Map.of(
            "ssl.truststore.type", "PKCS12",
            "ssl.truststore.location", files.resolve("no-ca.p12").toString(),
            "ssl.truststore.password", "s3cret");
    BrokerProcess node = BrokerProcess.start(configs, true);
    try {
      configs.put("ssl.keystore.location", join("client.pem", "ca.crt rsa.crt rsa.key").toString());
      listTopics(node, configs).requireSuccess();
      configs.putAll(noCa);
      assertThat(listTopics(node, configs).err()).contains("no-ca.p12 has no CA");
    } finally {
      node.stop();
    }
    assertThatThrownBy(() -> load(configs)).hasMessageContaining("no-ca.p12 has no CA");
  }

  private static CommandUnderTest listTopics(BrokerProcess node, Map<String, String> configs)
      throws IOException {
    StringBuilder text = new StringBuilder("security.protocol=SSL\n");
    configs.forEach((key, value) -> text.append(key + "=" + value + "\n"));
    Path file = Files.writeString(files.resolve("client.properties"), text);
    return CommandUnderTest.against(
        "127.0.0.1:" + node.port(), "", "topic list --command-config " + file);
  }
}
