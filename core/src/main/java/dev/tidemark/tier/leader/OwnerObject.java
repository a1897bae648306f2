package dev.tidemark.tier.leader;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.env.ObjectStore;
import dev.tidemark.tier.ClusterStore;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * The object that names the cluster which may write to and delete from the bucket. A restored
 * cluster has the original's id, so only this token tells them apart.
 *
 * @param activeUntilMs the wall time by which the owner will have written it again; 0 until the
 *     token is committed in a cluster's metadata
 */
record OwnerObject(String token, long activeUntilMs) {
  static final String KEY = "owner";
  private static final int MAX_BYTES = 256;

  boolean isPending() {
    return activeUntilMs == 0;
  }

  /** Null if there is none. A malformed one has an owner that nobody is. */
  static @Nullable OwnerObject read(ClusterStore store) throws IOException {
    try (InputStream in = store.get(KEY, 0, MAX_BYTES)) {
      if (in == null) {
        return null;
      }
      String[] words = new String(in.readAllBytes(), UTF_8).strip().split(" ", -1);
      return words.length >= 2 && words[1].matches("\\d{1,18}")
          ? new OwnerObject(words[0], Long.parseLong(words[1]))
          : new OwnerObject("?", 1);
    }
  }

  ObjectStore.Content content() {
    return ObjectStore.Content.of((token + " " + activeUntilMs + "\n").getBytes(UTF_8));
  }
}
