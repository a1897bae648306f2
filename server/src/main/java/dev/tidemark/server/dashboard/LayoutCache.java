package dev.tidemark.server.dashboard;

import dev.tidemark.server.http.LocalBroker;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/** Keeps the {@link ClusterLayout} until the metadata changes. Thread-safe; calls block. */
final class LayoutCache {
  private final LocalBroker local;
  private @Nullable ClusterLayout cached;

  /** {@code stale} means that this broker has no lease, so the cluster may have newer metadata. */
  record Current(ClusterLayout layout, boolean stale) {}

  private record Applied(MetadataImage image, boolean serving) {}

  LayoutCache(LocalBroker local) {
    this.local = local;
  }

  Current get() {
    Applied applied =
        local
            .<Applied>call(
                BrokerPoller.TIMEOUT_MS,
                (broker, result) ->
                    result.complete(
                        new Applied(broker.insight().applied(), broker.insight().mayServe())))
            .join();
    return new Current(of(applied.image()), !applied.serving());
  }

  private synchronized ClusterLayout of(MetadataImage image) {
    if (cached == null || !cached.isCurrent(image)) {
      cached = new ClusterLayout(image, local.config());
    }
    return cached;
  }
}
