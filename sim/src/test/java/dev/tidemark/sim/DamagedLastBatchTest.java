package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.protocol.batch.StoredRecords;
import dev.tidemark.sim.check.ReplicaLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A killed replica whose last batch has damage that neither a CRC nor a later batch shows. */
class DamagedLastBatchTest {
  private static final String TOPIC = "t";
  private static final List<Integer> BROKERS = List.of(1, 2, 3);
  private static final int LOW_BYTE_OF_OFFSET = 7;
  private static final int LOW_BYTE_OF_EPOCH = 15;

  private final List<String> acknowledged = new ArrayList<>();
  private ClusterDriver cluster;

  private void start(String... configs) throws IOException {
    cluster = new ClusterDriver(1, BROKERS.size(), Map.of("log.retention.ms", "-1"));
    cluster.create(TOPIC, BROKERS, configs);
    cluster.runForMs(2 * ClusterDriver.CHECKPOINT_INTERVAL_MS);
  }

  private void write(int records) {
    for (int i = 0; i < records; i++) {
      String key = "k" + acknowledged.size();
      var request = ClusterDriver.produceRequest(TOPIC, -1, 5_000, "");
      var record = new SimpleRecord(1, key.getBytes(UTF_8), key.getBytes(UTF_8));
      var partition = request.topicData().iterator().next().partitionData().get(0);
      partition.setRecords(MemoryRecords.withRecords(Compression.NONE, record));
      long before = cluster.endOffset(1, TOPIC);
      cluster.awaitResult(cluster.send(1, ApiKeys.PRODUCE, (short) 9, request, any -> Errors.NONE));
      assertThat(cluster.highWatermark(1, TOPIC)).isGreaterThan(before);
      acknowledged.add(key);
    }
  }

  private void killAndDamage(int broker, int field, int bit) throws IOException {
    cluster.runForMs(100);
    cluster.broker(broker).kill();
    Directory folder = cluster.broker(broker).directoryOf(TOPIC + "-0");
    String segment = "00000000000000000000.log";
    ByteBuffer bytes = ByteBuffer.wrap(folder.readAll(segment));
    int last = 0;
    for (int at = 0; at < bytes.limit(); at += 12 + bytes.getInt(at + 8)) {
      last = at;
    }
    try (LogFile file = folder.open(segment, Directory.OpenMode.READ_WRITE)) {
      file.write(
          ByteBuffer.wrap(new byte[] {(byte) (bytes.get(last + field) | bit)}), last + field);
    }
  }

  private void assertAllHaveTheAcknowledgedRecords() throws IOException {
    cluster.runForMs(60_000);
    for (int broker : BROKERS) {
      ByteBuffer log = ReplicaLog.read(cluster.broker(broker).metadataLogDir(), TOPIC, 0);
      assertThat(StoredRecords.of(log).stream().map(one -> UTF_8.decode(one.key()).toString()))
          .as("broker %d", broker)
          .filteredOn(key -> key.startsWith("k"))
          .isEqualTo(acknowledged);
    }
    assertThat(cluster.isr(TOPIC)).hasSize(3);
  }

  /** Broker 2 misses committed records, and is compared with broker 3 when the leader dies. */
  private void missRecordsAndStandForElection(int field, int bit) throws IOException {
    write(3);
    killAndDamage(2, field, bit);
    write(3);
    cluster.broker(1).kill();
    cluster.await(() -> cluster.state(TOPIC).leader != 1);
    cluster.broker(2).start();
    cluster.runForMs(30_000);
    cluster.broker(1).start();
  }

  @Test
  void aFollowerWithARaisedLeaderEpochRejoins() throws IOException {
    start();
    write(3);
    killAndDamage(3, LOW_BYTE_OF_EPOCH, 64);
    cluster.broker(3).start();
    cluster.runForMs(20_000);
    write(1);

    assertAllHaveTheAcknowledgedRecords();
  }

  /** Epoch 1 is the partition's current epoch once its leader is gone. */
  @ParameterizedTest
  @ValueSource(ints = {1, 64})
  void aRaisedLeaderEpochWinsNoElection(int epoch) throws IOException {
    start("tidemark.commit.slack", "1");
    missRecordsAndStandForElection(LOW_BYTE_OF_EPOCH, epoch);

    assertAllHaveTheAcknowledgedRecords();
  }

  @Test
  void aCompactedFollowerWithARaisedBaseOffsetRejoins() throws IOException {
    start("cleanup.policy", "compact");
    write(3);
    killAndDamage(3, LOW_BYTE_OF_OFFSET, 64);
    cluster.broker(3).start();
    cluster.runForMs(20_000);
    write(1);

    assertAllHaveTheAcknowledgedRecords();
  }

  @Test
  void aRaisedBaseOffsetInACompactedLogWinsNoElection() throws IOException {
    start("tidemark.commit.slack", "1", "cleanup.policy", "compact");
    missRecordsAndStandForElection(LOW_BYTE_OF_OFFSET, 64);

    assertAllHaveTheAcknowledgedRecords();
  }
}
