package dev.tidemark.node;

import dev.tidemark.env.Clock;
import dev.tidemark.membership.ActiveController;
import dev.tidemark.metadata.LastBackup;
import dev.tidemark.metrics.MetricVisitor;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of the whole cluster, and a controller's readiness. Use on the shard that owns the
 * state which the constructor's suppliers read.
 */
public final class ControllerMetrics {
  private final Supplier<MetadataImage> metadata;
  private final Supplier<ActiveController> controller;
  private final LongSupplier uncleanElections;
  private final Clock clock;

  ControllerMetrics(
      Supplier<MetadataImage> metadata,
      Supplier<ActiveController> controller,
      LongSupplier uncleanElections,
      Clock clock) {
    this.clock = clock;
    this.uncleanElections = uncleanElections;
    this.metadata = metadata;
    this.controller = controller;
  }

  /** Why this node is not part of a working quorum; null if it is. */
  public @Nullable String notReadyReason() {
    return controller.get().nodeId() < 0 ? "no active controller is known" : null;
  }

  /** Reports this node's view of the cluster. */
  public void visit(MetricVisitor visitor) {
    MetadataImage image = metadata.get();
    int all = 0;
    int leaderless = 0;
    for (TopicImage topic : image.topics().topicsByName().values()) {
      for (PartitionRegistration partition : topic.partitions().values()) {
        all++;
        leaderless += partition.hasLeader() ? 0 : 1;
      }
    }
    int fenced = 0;
    for (BrokerRegistration broker : image.cluster().brokers().values()) {
      fenced += broker.fenced() ? 1 : 0;
    }
    int active = image.cluster().brokers().size() - fenced;
    gauge(visitor, "activecontrollercount", controller.get().isLocal() ? 1 : 0);
    gauge(visitor, "activebrokercount", active);
    gauge(visitor, "fencedbrokercount", fenced);
    int topics = image.topics().topicsByName().size();
    gauge(visitor, "globaltopiccount", topics);
    gauge(visitor, "globalpartitioncount", all);
    gauge(visitor, "offlinepartitionscount", leaderless);
    visitor.counter(
        "kafka_controller_controllerstats_uncleanleaderelections_total",
        List.of(),
        uncleanElections.getAsLong());
    LastBackup.of(image, clock.wallMs())
        .ifPresent(last -> {
          visitor.gauge("tidemark_backup_age_seconds", List.of(), last.ageMs() / 1000);
          visitor.gauge("tidemark_backup_max_age_seconds", List.of(), last.maxAgeMs() / 1000);
        });
  }

  private static void gauge(MetricVisitor visitor, String name, long value) {
    visitor.gauge("kafka_controller_kafkacontroller_" + name, List.of(), value);
  }
}
