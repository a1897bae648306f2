package dev.tidemark.server.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.ObjectStore;
import dev.tidemark.env.ObjectStore.Content;
import dev.tidemark.env.ObjectStores.Location;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;

/** What a broker needs beyond a command: it runs for long, and its uploads read open log files. */
class S3StoresTest {
  private static final String KEYS = "aws_access_key_id=id\naws_secret_access_key=s\n";

  @TempDir Path dir;

  private S3Stores stores() throws IOException {
    return new S3Stores(
        new S3Settings(S3Caller.BROKER, null, null, null, dir.resolve("keys"), null, null, null),
        Map.of());
  }

  @Test
  void aFailureNamesTheConfigAndDoesNotLast() throws Exception {
    try (MockServer server = new MockServer();
        S3Stores stores = stores()) {
      Location location = new Location("s3://bucket/main", server.uri().toString(), "");
      assertThatThrownBy(() -> stores.at(location))
          .hasMessageEndingWith("correct tidemark.remote.key.file");

      Files.writeString(dir.resolve("keys"), KEYS);

      assertThat(stores.at(location)).isSameAs(stores.at(location));
      assertThatThrownBy(() -> stores.at(new Location("s3://bucket", "", "")))
          .hasMessageContaining("needs tidemark.remote.region");
      assertThat(server.requests).isEmpty();
    }
  }

  @Test
  void onlyTheCallersThreadReadsAnUploadsContent() throws Exception {
    Files.writeString(dir.resolve("keys"), KEYS);
    byte[] bytes = new byte[1 << 20];
    Set<Thread> readers = ConcurrentHashMap.newKeySet();
    ObjectStore.Source source =
        () ->
            new ByteArrayInputStream(bytes) {
              @Override
              public synchronized int read(byte[] target, int offset, int length) {
                readers.add(Thread.currentThread());
                return super.read(target, offset, length);
              }
            };
    try (MockServer server = new MockServer();
        S3Stores stores = stores()) {
      stores
          .at(new Location("s3://bucket", server.uri().toString(), ""))
          .put("key", new Content(source, bytes.length, Content.of(bytes).md5()));
    }

    assertThat(readers).containsExactly(Thread.currentThread());
  }

  @Test
  void newKeysApplyWithoutARestartAndAnUnreadableFileKeepsTheOldOnes() throws Exception {
    AtomicReference<String> id = new AtomicReference<>("first");
    AtomicLong nowNs = new AtomicLong();
    RenewedKeys keys =
        new RenewedKeys(
            () -> {
              if (id.get().isEmpty()) {
                throw new S3SetupException("the file is empty");
              }
              return StaticCredentialsProvider.create(AwsBasicCredentials.create(id.get(), "s"));
            },
            nowNs::get);

    id.set("");
    nowNs.addAndGet(RenewedKeys.INTERVAL_NS);
    assertThat(keys.resolveCredentials().accessKeyId()).isEqualTo("first");
    id.set("second");
    nowNs.addAndGet(RenewedKeys.INTERVAL_NS);
    assertThat(keys.resolveCredentials().accessKeyId()).isEqualTo("second");
  }
}
