package dev.tidemark.share;

import static java.util.Objects.requireNonNull;

import dev.tidemark.group.ShareCoordination;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.metadata.GroupConfigs;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.ShareDefaults;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.peer.InterBroker;
import dev.tidemark.records.RecordAccess;
import dev.tidemark.topic.AutoTopicCreation;
import kafka.server.share.ShardSharePartition;
import org.jspecify.annotations.Nullable;

/** What share groups need once per broker. Owned by shard 0. */
public final class ShareServices {
  private final GroupConfigs brokerConfigs;
  private final ShareCoordination coordination;
  private final ShareConfigs configs;
  private @Nullable Clients clients;

  private record Clients(
      ShareStateClient state, LatestOffsets latestOffsets, DeadLetterTopics deadLetters) {}

  /**
   * Loads many classes and touches none of the shard's state, so it should run in the background.
   */
  public ShareServices(
      GroupConfigs brokerConfigs,
      ShareDefaults defaults,
      MetadataView view,
      ShareCoordination coordination) {
    this.brokerConfigs = brokerConfigs;
    this.coordination = coordination;
    this.configs = new ShareConfigs(brokerConfigs, defaults, view);
    ShardSharePartition.load();
  }

  /** Call once, on the shard. */
  public void start(
      InterBroker peers,
      PartitionRouter router,
      RecordAccess records,
      AutoTopicCreation creation,
      EffectiveConfigs dynamic,
      DeadLetterReaders readers) {
    peers.view().addListener(configs);
    clients =
        new Clients(
            new ShareStateClient(peers, coordination, router, creation),
            new LatestOffsets(peers, router),
            new DeadLetterTopics(peers, records, creation, dynamic, readers));
  }

  public ShareCoordination coordination() {
    return coordination;
  }

  public ShareSettings settingsOf(String group) {
    return configs.of(group);
  }

  /** The value of {@code group.share.max.share.sessions}. */
  public int maxSessions() {
    return brokerConfigs.share().shareGroupMaxShareSessions();
  }

  /** The value of {@code group.share.max.size}. */
  public int maxMembers() {
    return brokerConfigs.coordinator().shareGroupMaxSize();
  }

  ShareStateClient state() {
    return clients().state;
  }

  LatestOffsets latestOffsets() {
    return clients().latestOffsets;
  }

  DeadLetterTopics deadLetters() {
    return clients().deadLetters;
  }

  private Clients clients() {
    return requireNonNull(clients, "not started");
  }

  public void stop() {
    coordination.stop();
    state().stop();
    latestOffsets().stop();
    deadLetters().stop();
  }
}
