package dev.tidemark.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.junit.jupiter.api.Test;

/** Checks the build's changes to the engine's classes. */
class PackedEngineIT {
  private final ClassLoader engine = EngineLoader.engine().getClass().getClassLoader();

  @Test
  void theClassesOfTelemetryLoadFromTheirPackedFile() throws Exception {
    assertThat(
            Class.forName(
                    "org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData",
                    true,
                    engine)
                .getClassLoader())
        .isSameAs(engine);
  }

  @Test
  void theJarIsSmall() throws Exception {
    assertThat(Files.size(testkitJar())).as("bytes of the jar").isLessThan(50L << 20);
  }

  @Test
  void theJarHasTheLicenseOfEveryPackedLibrary() throws Exception {
    List<String> artifacts =
        Arrays.stream(Files.readString(Path.of("target/engine-libraries.txt")).split(",", -1))
            .map(jar -> jar.replaceFirst(".*/(.+?)-\\d.*", "`$1`"))
            .filter(artifact -> !artifact.startsWith("`tidemark-"))
            .toList();
    assertThat(artifacts).contains("`zstd-jni`");

    try (FileSystem jar = FileSystems.newFileSystem(testkitJar())) {
      assertThat(jar.getPath("META-INF/licenses/README.md")).content(UTF_8).contains(artifacts);
      assertThat(jar.getPath("META-INF/licenses/zstd-jni/LICENSE")).isNotEmptyFile();
      assertThat(jar.getPath("META-INF/LICENSE")).isNotEmptyFile();
    }
  }

  private static Path testkitJar() throws URISyntaxException {
    return Path.of(
        TidemarkCluster.class.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  @Test
  void theTableOfApisHasTheSchemasOfEachMessageWithoutItsClass() throws Exception {
    Class<?> table = engine.loadClass("org.apache.kafka.common.message.ApiMessageType");
    for (Object api : table.getEnumConstants()) {
      for (String kind : List.of("Request", "Response")) {
        Object told = table.getMethod(kind.toLowerCase(Locale.ROOT) + "Schemas").invoke(api);
        if (((Object[]) told).length == 0) {
          continue; // an API that Kafka has retired
        }
        Object own =
            table.getMethod("new" + kind).invoke(api).getClass().getField("SCHEMAS").get(null);
        assertThat(told).isNotSameAs(own);
        assertThat(text(told)).isEqualTo(text(own));
      }
    }
  }

  /** As {@code openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES} writes it. */
  @Test
  void theRareClassesDecryptAKey() throws Exception {
    byte[] key = KeyPairGenerator.getInstance("EC").generateKeyPair().getPrivate().getEncoded();
    String algorithm = "PBEWithSHA1AndDESede";
    Cipher cipher = Cipher.getInstance(algorithm);
    cipher.init(
        Cipher.ENCRYPT_MODE,
        SecretKeyFactory.getInstance(algorithm)
            .generateSecret(new PBEKeySpec("pass".toCharArray())));
    byte[] encrypted =
        new EncryptedPrivateKeyInfo(cipher.getParameters(), cipher.doFinal(key)).getEncoded();
    String pem =
        "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
            .formatted("ENCRYPTED PRIVATE KEY", Base64.getMimeEncoder().encodeToString(encrypted));

    Method toPkcs8 =
        engine
            .loadClass("dev.tidemark.server.tls.OpenSslKeys")
            .getDeclaredMethod("toPkcs8", String.class, String.class);
    toPkcs8.setAccessible(true);

    assertThat(toPkcs8.invoke(null, pem, "pass")).isEqualTo(key);
  }

  /** Tagged fields are printed with their identity, which a copy does not share. */
  private static String text(Object schemas) {
    return Arrays.toString((Object[]) schemas).replaceAll("@\\p{XDigit}+", "");
  }
}
