package dev.tidemark.cli.backup.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.ObjectStore;
import dev.tidemark.env.ObjectStore.Content;
import dev.tidemark.env.ObjectStore.Entry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A bucket with its own clock, whose clients can fail or stall before any request. */
final class MemoryBucket {
  /** Long enough that no lock is renewed by itself. */
  static final Duration EXPIRY = Duration.ofHours(1);

  /** Runs before a request such as {@code PUT index.json.gz} takes effect. */
  interface Hook {
    void before(String request) throws IOException;
  }

  @SuppressWarnings("ArrayRecordComponent") // tests damage the bytes in place
  record Stored(byte[] bytes, long modifiedMs) {}

  final NavigableMap<String, Stored> objects = new ConcurrentSkipListMap<>();
  final AtomicLong nowMs = new AtomicLong();
  final AtomicLong uploadedBytes = new AtomicLong();
  boolean ignoresConditions;
  private final Path spool;

  MemoryBucket(Path spool) {
    this.spool = spool;
  }

  void expireLocks() {
    nowMs.addAndGet(EXPIRY.toMillis());
  }

  List<String> keys(String prefix) {
    return objects.keySet().stream().filter(key -> key.startsWith(prefix)).toList();
  }

  Bucket client() {
    return client(EXPIRY, request -> {});
  }

  Bucket client(Duration lockExpiry, Hook hook) {
    return new Bucket(new Client(hook), "s3://memory", null, spool, lockExpiry);
  }

  private final class Client implements ObjectStore {
    private final Hook hook;

    Client(Hook hook) {
      this.hook = hook;
    }

    private Stored receive(String key, Content content) throws IOException {
      byte[] bytes = content.source().open().readAllBytes();
      assertThat(Content.of(bytes).md5()).isEqualTo(content.md5());
      hook.before("PUT " + key);
      uploadedBytes.addAndGet(key.startsWith(Layout.DATA) ? bytes.length : 0);
      return new Stored(bytes, nowMs.incrementAndGet());
    }

    @Override
    public void put(String key, Content content) throws IOException {
      objects.put(key, receive(key, content));
    }

    @Override
    public boolean putIfAbsent(String key, Content content) throws IOException {
      return objects.putIfAbsent(key, receive(key, content)) == null || ignoresConditions;
    }

    @Override
    public @Nullable InputStream get(String key, long position, long bytes) throws IOException {
      hook.before("GET " + key);
      Stored found = objects.get(key);
      return found == null
          ? null
          : new ByteArrayInputStream(
              found.bytes, (int) position, (int) Math.min(bytes, found.bytes.length));
    }

    @Override
    public void list(String prefix, Predicate<Entry> visitor) throws IOException {
      hook.before("LIST " + prefix);
      for (var one : objects.subMap(prefix, prefix + Character.MAX_VALUE).entrySet()) {
        Stored object = one.getValue();
        if (!visitor.test(new Entry(one.getKey(), object.bytes.length, object.modifiedMs))) {
          return;
        }
      }
    }

    @Override
    public void delete(String key) throws IOException {
      hook.before("DELETE " + key);
      objects.remove(key);
    }

    @Override
    public Map<String, Long> requestCounts() {
      return Map.of();
    }

    @Override
    public void close() {}
  }
}
