package dev.tidemark.virtual;

import dev.tidemark.env.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An object store in memory. A request that fails may have taken effect, or may do so much later.
 * For requests that hang, see {@link SimNode#delayRemoteTasks}.
 */
public final class VirtualBucket implements ObjectStore {
  private static final long MAX_LATE_NS = 5_000_000_000L;

  private final Scheduler scheduler;
  private final SeededRandomness randomness;
  private final NavigableMap<String, byte[]> objects = new TreeMap<>();
  private final Map<String, Long> counts = new TreeMap<>();
  private int percentFailures;
  private boolean isFull;
  private long downloadedBytes;

  public VirtualBucket(Scheduler scheduler, SeededRandomness randomness) {
    this.scheduler = scheduler;
    this.randomness = randomness;
  }

  /** At 100 the store is down. */
  public void setPercentFailures(int percent) {
    percentFailures = percent;
  }

  public void setFull(boolean rejectsWrites) {
    isFull = rejectsWrites;
  }

  /** The objects themselves, for checks and for damage. */
  public NavigableMap<String, byte[]> objects() {
    return objects;
  }

  public long downloadedBytes() {
    return downloadedBytes;
  }

  private void request(String kind, Runnable effect) throws IOException {
    counts.merge(kind, 1L, Long::sum);
    if (!randomness.chance(percentFailures)) {
      effect.run();
      return;
    }
    if (percentFailures < 100 && randomness.chance(50)) {
      long delayNs = Math.floorMod(randomness.nextLong(), MAX_LATE_NS);
      var _ = scheduler.after(delayNs, "bucket", "a late " + kind, effect);
    }
    throw new IOException("the store does not respond");
  }

  private byte[] receive(Content content) throws IOException {
    if (isFull) {
      throw new IOException("the store is full");
    }
    try (InputStream in = content.source().open()) {
      byte[] bytes = in.readAllBytes();
      if (bytes.length != content.bytes() || !Content.of(bytes).md5().equals(content.md5())) {
        throw new IOException("the content does not match its digest");
      }
      return bytes;
    }
  }

  @Override
  public void put(String key, Content content) throws IOException {
    byte[] bytes = receive(content);
    request("PUT", () -> objects.put(key, bytes));
  }

  @Override
  public boolean putIfAbsent(String key, Content content) throws IOException {
    byte[] bytes = receive(content);
    boolean isAbsent = !objects.containsKey(key);
    request("PUT", () -> objects.putIfAbsent(key, bytes));
    return isAbsent;
  }

  @Override
  public @Nullable InputStream get(String key, long position, long bytes) throws IOException {
    request("GET", () -> {});
    byte[] object = objects.get(key);
    if (object == null) {
      return null;
    }
    int from = (int) Math.min(position, object.length);
    int length = (int) Math.min(bytes, object.length - from);
    downloadedBytes += length;
    return new ByteArrayInputStream(object, from, length);
  }

  @Override
  public void list(String prefix, Predicate<Entry> visitor) throws IOException {
    request("LIST", () -> {});
    for (Map.Entry<String, byte[]> object : objects.tailMap(prefix, true).entrySet()) {
      if (!object.getKey().startsWith(prefix)
          || !visitor.test(new Entry(object.getKey(), object.getValue().length, 0))) {
        return;
      }
    }
  }

  @Override
  public void delete(String key) throws IOException {
    request("DELETE", () -> objects.remove(key));
  }

  @Override
  public Map<String, Long> requestCounts() {
    return new TreeMap<>(counts);
  }

  @Override
  public void close() {} // nothing is held
}
