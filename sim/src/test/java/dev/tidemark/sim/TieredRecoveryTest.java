package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.tier.BucketStatus;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** A quorum that is recovered from metadata which is older than the logs and the bucket. */
class TieredRecoveryTest {
  private static final String T = "t";

  @Test
  void aClaimJoinsTheOutdatedMarkToTheLocalLog() throws IOException {
    SimulatedCluster cluster = new SimulatedCluster(1, null);
    RecoveryDriver driver = new RecoveryDriver(cluster, false, false);
    cluster.startAll();
    TwinTopic topic = new TwinTopic(cluster, T);
    var bucket =
        AdminRequests.alterConfig(ConfigResource.Type.BROKER, "", RemoteKeys.URL, "s3://b");
    cluster.call(4, ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1, bucket, ApiMessage.class);
    driver.create(
        T,
        Map.of(
            "remote.storage.enable",
            "true",
            "internal.segment.bytes",
            "1000",
            "local.retention.bytes",
            "1",
            "retention.ms",
            "-1"),
        4);
    writeAndTier(cluster, topic);
    cluster.node(1).kill();
    writeAndTier(cluster, topic);
    writeAndTier(cluster, topic);
    cluster.node(2).powerLoss();
    cluster.node(3).powerLoss();
    driver.recover(1);
    driver.startNode(1);
    driver.rejoinOnceStopped(4);
    List<String> objects = List.copyOf(cluster.bucket.objects().keySet());

    writeAndTier(cluster, topic);
    assertThat(cluster.bucket.objects().keySet()).containsExactlyElementsOf(objects);
    var tiers = cluster.node(4).insight().tiers(T, 0);
    assertThat(tiers.bucketStatus().state()).isEqualTo(BucketStatus.State.UNCLAIMED);
    assertThat(tiers.statusOf(cluster.node(4).insight().replica(T, 0)).problem())
        .contains("neither local nor in its committed history");

    cluster.scheduler.runForMs(180_000);
    topic.admin(
        1,
        AdminRequests.alterConfig(ConfigResource.Type.BROKER, "", RemoteKeys.CLAIM, "the-claim"));
    writeAndTier(cluster, topic);

    assertThat(tiers.statusOf(cluster.node(4).insight().replica(T, 0)).problem()).isNull();
    assertThat(cluster.bucket.objects()).hasSizeGreaterThan(objects.size());
    for (RecordBatch batch : topic.batches) {
      assertThat(TwinTopic.batchesIn(topic.fetch(() -> 4, batch.baseOffset(), 1, false)))
          .containsExactly(batch);
    }
  }

  private static void writeAndTier(SimulatedCluster cluster, TwinTopic topic) {
    cluster.scheduler.runForMs(5_000);
    for (int i = 0; i < 30; i++) {
      topic.write(Compression.NONE, new SimpleRecord[] {new SimpleRecord(1, new byte[40])});
    }
    cluster.scheduler.runForMs(35_000);
  }
}
