package dev.tidemark.link;

import dev.tidemark.replica.fetch.QuotaWindow;
import dev.tidemark.replica.fetch.ReplicationQuota;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The rate limit of each link on one broker. Shared by the data shards. */
public final class LinkQuotas {
  private final QuotaWindow window;
  private final Map<String, ReplicationQuota> byLink = new ConcurrentHashMap<>();

  public LinkQuotas(QuotaWindow window) {
    this.window = window;
  }

  ReplicationQuota of(String link) {
    return byLink.computeIfAbsent(link, name -> new ReplicationQuota(window));
  }
}
