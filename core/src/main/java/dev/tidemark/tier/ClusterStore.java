package dev.tidemark.tier;

import dev.tidemark.env.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One cluster's part of the bucket. All calls block.
 *
 * @param url names the store in messages
 */
public record ClusterStore(ObjectStore store, String url, String clusterId) {
  public void put(String key, ObjectStore.Content content) throws IOException {
    store.put(fullKey(key), content);
  }

  public void putIfAbsent(String key, ObjectStore.Content content) throws IOException {
    boolean _ = store.putIfAbsent(fullKey(key), content);
  }

  /** Null if there is no such object. */
  public @Nullable InputStream get(String key, long position, long bytes) throws IOException {
    return store.get(fullKey(key), position, bytes);
  }

  /** Visits the keys that start with {@code prefix}, until the visitor returns false. */
  public void list(String prefix, Predicate<String> visitor) throws IOException {
    int skipped = fullKey("").length();
    store.list(fullKey(prefix), entry -> visitor.test(entry.key().substring(skipped)));
  }

  public void delete(String key) throws IOException {
    store.delete(fullKey(key));
  }

  public String urlOf(String key) {
    return url + (url.endsWith("/") ? "" : "/") + fullKey(key);
  }

  private String fullKey(String key) {
    return clusterId + "/" + key;
  }
}
