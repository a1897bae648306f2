package dev.tidemark.env;

import java.io.IOException;

/** Reaches the bucket of tiered storage. Credentials are the implementation's concern. */
public interface ObjectStores {
  /** For a node that has no client for buckets. */
  ObjectStores NONE =
      location -> {
        throw new IOException("this build of Tidemark has no client for buckets");
      };

  /**
   * Where a cluster keeps its objects.
   *
   * @param url {@code s3://BUCKET/PREFIX}
   * @param endpoint empty for Amazon S3
   * @param region may be empty if there is an endpoint
   */
  record Location(String url, String endpoint, String region) {}

  /**
   * Returns the objects below the location's prefix. Any thread may call it, once for each task, so
   * the result is shared and callers do not close it. The first call may block.
   *
   * @throws IOException if the location or the credentials are unusable; the message says why
   */
  ObjectStore at(Location location) throws IOException;
}
