package dev.tidemark.server.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.HostPort;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.survey.ClusterCalls;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Runs a {@link LinkSync} for each link while this broker is the unfenced one with the lowest id.
 */
public final class LinkSyncs {
  private static final long CHECK_INTERVAL_MS = 500;

  private final Node node;
  private final Supplier<MetadataImage> metadata;
  private final SourceCredentials credentials;
  private final Map<String, LinkSync> running = new ConcurrentSkipListMap<>();
  private boolean isClosed;

  /**
   * This broker.
   *
   * @param clientConfigs with which it connects to its own cluster
   */
  public record Node(int id, String configDir, Map<String, String> clientConfigs, Caller caller) {
    ClusterCalls calls() {
      HostPort self =
          HostPort.parse(
              requireNonNull(clientConfigs.get(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG)));
      return new ClusterCalls(caller, self.host(), self.port());
    }

    @Override
    public String toString() {
      return "broker " + id; // without the secrets
    }
  }

  /** {@code metadata} is called on the shard given to {@link #watch}. */
  public LinkSyncs(Node node, Supplier<MetadataImage> metadata, SourceCredentials credentials) {
    this.node = node;
    this.metadata = metadata;
    this.credentials = credentials;
  }

  /** Follows the metadata for as long as the shard runs. */
  public void watch(Shard shard) {
    shard.execute(() -> check(shard));
  }

  private synchronized void check(Shard shard) {
    if (isClosed) {
      return;
    }
    shard.timers().schedule(CHECK_INTERVAL_MS, () -> check(shard));
    MetadataImage image = metadata.get();
    Map<String, LinkConfig> links = LinkConfig.all(image);
    if (credentials.hasOtherThan(links.keySet())) {
      // Ending a login waits for its thread.
      shard
          .background()
          .run("links", () -> credentials.retain(links.keySet()), Reply.onFailure(failure -> {}));
    }
    Map<String, LinkConfig> own = isResponsible(image) ? links : Map.of();
    for (String name : List.copyOf(running.keySet())) {
      if (!own.containsKey(name)) {
        requireNonNull(running.remove(name)).stop();
      }
    }
    for (LinkConfig link : own.values()) {
      LinkSync sync = running.get(link.name());
      if (sync == null) {
        sync = new LinkSync(link, node);
        running.put(link.name(), sync);
        sync.start();
      }
      sync.onConfig(link);
    }
  }

  private boolean isResponsible(MetadataImage image) {
    return image.cluster().brokers().values().stream()
            .filter(broker -> !broker.fenced())
            .mapToInt(BrokerRegistration::id)
            .min()
            .orElse(-1)
        == node.id;
  }

  /** Does not block; callable on any thread. */
  public List<SyncStatus> statuses() {
    return running.values().stream().map(LinkSync::status).toList();
  }

  public synchronized void close() {
    isClosed = true;
    running.values().forEach(LinkSync::stop);
    running.clear();
  }
}
