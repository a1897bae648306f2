package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.DelayingProxy;
import dev.tidemark.bench.rig.Bucket;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Topics;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** Three nodes with a heap of 256 MiB, and their bucket behind a proxy that delays each request. */
final class TieredSetup implements AutoCloseable {
  static final int DELAY_MS = 30;
  static final String METHOD =
      "Three new nodes with a heap of 256 MiB, and SeaweedFS on the same machine behind a proxy"
          + " that adds %d ms to each request. ".formatted(DELAY_MS);
  static final String PREFIX = "history";

  final Bucket bucket;
  final DelayingProxy proxy = new DelayingProxy();
  final int proxyPort;
  final Cluster cluster;
  final Topics topics;
  private final List<String> wrapper;

  TieredSetup(Trial trial, Map<String, String> config) throws Exception {
    bucket = new Bucket(trial.rig);
    proxyPort = trial.rig.freePort();
    proxy.listen(proxyPort, bucket.port());
    proxy.setRoundTripMs(DELAY_MS);
    wrapper = new ArrayList<>(bucket.environment());
    wrapper.add("TIDEMARK_HEAP_OPTS=-Xmx256m");
    Map<String, String> remote =
        Map.of(
            "tidemark.remote.url",
            bucket.url(PREFIX),
            "tidemark.remote.endpoint",
            "http://127.0.0.1:" + proxyPort,
            "remote.log.manager.task.interval.ms",
            "5000");
    cluster = trial.newCluster(ClusterSpec.THREE_NODES.with(remote).with(config));
    cluster.start(wrapper);
    topics = cluster.topics();
  }

  /** The configs of a topic that keeps so many bytes of each partition on the disks. */
  static Map<String, String> keeping(long localBytes, int segmentBytes) {
    return Map.of(
        "remote.storage.enable",
        "true",
        "retention.ms",
        "-1",
        "local.retention.bytes",
        String.valueOf(localBytes),
        "internal.segment.bytes",
        String.valueOf(segmentBytes));
  }

  void launch(int id) throws IOException {
    cluster.launch(id, wrapper);
  }

  /** Starts a dead node with an empty log directory, as after a replaced disk. */
  void launchEmpty(int id) throws Exception {
    List<String> joining = new ArrayList<>(wrapper);
    String address = "127.0.0.1:" + cluster.node(cluster.next(id)).clientPort();
    joining.addAll(List.of("sh", "-c", "exec \"$@\" --join " + address, "sh"));
    cluster.launch(id, joining);
  }

  /** The offsets of one kind, by partition. */
  Collection<Long> offsets(Set<TopicPartition> partitions, OffsetSpec spec) throws Exception {
    Map<TopicPartition, OffsetSpec> query = new HashMap<>();
    partitions.forEach(partition -> query.put(partition, spec));
    return cluster.admin().listOffsets(query).all().get().values().stream()
        .map(ListOffsetsResultInfo::offset)
        .toList();
  }

  /** Waits for a condition that may take longer than {@link Cluster#await} allows. */
  static void await(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      Trial.sleep(1); // the run's time limit interrupts this
    }
  }

  @Override
  public void close() throws IOException {
    try (bucket;
        proxy) {
      cluster.close();
    }
  }
}
