package dev.tidemark.api.produce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.virtual.DiskFaults;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With the default configs, new, restarted and rolled partitions share their syncs. */
class SharedSyncsTest {
  private static final String TOPIC = "events";
  private static final int MANY = 1_000;
  private static final int FEW = 6;
  private static final int MAX_SYNCS = 50;

  private VirtualDisk disk;
  private VirtualClock clock;
  private SimBroker broker;
  private int partitions;

  private void start(int partitionCount) throws IOException {
    disk = new VirtualDisk(1);
    clock = new VirtualClock(1_000_000);
    broker = SimBroker.formatted(disk, clock);
    partitions = partitionCount;
    assertThat(client().create(TOPIC, partitions, "segment.ms", "60000")).isEqualTo(Errors.NONE);
  }

  private SimClient client() {
    return new SimClient(broker, clock);
  }

  private SimExchange sendToEach() {
    return broker.send(requestForEach());
  }

  private ProduceRequest requestForEach() {
    var topic = new ProduceRequestData.TopicProduceData().setName(TOPIC);
    for (int i = 0; i < partitions; i++) {
      topic
          .partitionData()
          .add(
              new ProduceRequestData.PartitionProduceData()
                  .setIndex(i)
                  .setRecords(MemoryRecords.readableRecords(Batches.plain(clock.wallMs(), "v"))));
    }
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
    request.topicData().add(topic);
    return new ProduceRequest(request, (short) 9);
  }

  private static List<Errors> errorsOf(SimExchange sent) {
    return sent.response(ProduceResponse.class).data().responses().stream()
        .flatMap(topic -> topic.partitionResponses().stream())
        .map(PartitionProduceResponse::errorCode)
        .map(Errors::forCode)
        .toList();
  }

  private void writeToEach() {
    assertThat(errorsOf(sendToEach())).hasSize(partitions).containsOnly(Errors.NONE);
  }

  private long syncsOf(Runnable step) {
    long before = disk.faults().syncs();
    step.run();
    return disk.faults().syncs() - before;
  }

  private void assertEachHas(long records, String context) {
    for (int i = 0; i < partitions; i++) {
      assertThat(client().offset(TOPIC, i, ListOffsetsRequest.LATEST_TIMESTAMP).offset())
          .as("partition %d %s", i, context)
          .isGreaterThanOrEqualTo(records);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"creation", "shutdown", "kill", "power loss", "roll"})
  void theFirstWritesToManyPartitionsNeedFewSyncs(String after) throws IOException {
    start(MANY);
    int earlier = after.equals("creation") ? 0 : 3;
    for (int i = 0; i < earlier; i++) {
      writeToEach();
    }
    switch (after) {
      case "shutdown" -> broker.stop();
      case "kill" -> disk.processKill();
      case "power loss" -> disk.powerLoss(1);
      case "roll" -> broker.advanceMs(61_000);
      default -> {}
    }

    long syncs =
        syncsOf(() -> {
          if (!after.equals("creation") && !after.equals("roll")) {
            disk.processKill();
            broker = SimBroker.started(disk, clock);
          }
        });
    long writeSyncs = syncsOf(this::writeToEach) + syncsOf(this::writeToEach);

    assertThat(syncs).as("of the startup").isLessThan(MAX_SYNCS);
    assertThat(writeSyncs).isLessThan(MAX_SYNCS);
    broker = broker.afterPowerLoss(2);
    assertEachHas(earlier + 2, "after a power loss");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, Integer.MAX_VALUE})
  void aPowerLossAtAnyChangeLosesNoAcknowledgedRecord(int minSharedSyncs) throws IOException {
    int crashes = 0;
    for (int change = 0; crashes == change; change++) {
      start(3);
      disk.shareSyncsFrom(minSharedSyncs);
      disk.faults().powerOffAt(disk.faults().changes() + change);
      int acknowledged = 0;
      try {
        for (; acknowledged < 6; acknowledged++) {
          clock.advanceMs(acknowledged == 2 ? 61_000 : 0);
          broker = acknowledged == 4 ? broker.killedAndStarted() : broker;
          writeToEach();
        }
      } catch (DiskFaults.PowerLossError e) {
        crashes++;
      }
      disk.faults().powerOffAt(-1);
      broker = broker.afterPowerLoss(change);
      assertEachHas(acknowledged, "at change " + change);
    }
    assertThat(crashes).isGreaterThan(100);
  }

  @Test
  void theFirstWritesToManyPartitionsTakeSeveralEvents() throws IOException {
    start(MANY);
    int openFiles = disk.openFiles();

    SimExchange sent = broker.post(requestForEach());
    do {
      assertThat(disk.openFiles() - openFiles).as("opened by one event").isLessThan(MANY / 4);
      openFiles = disk.openFiles();
    } while (broker.runNext());

    assertThat(errorsOf(sent)).containsOnly(Errors.NONE);
  }

  @Test
  void aFailedWriteBackFailsOnlyItsOwnPartition() throws IOException {
    start(FEW);
    broker.hold(PartitionLeader.SYNCS);
    SimExchange sent = sendToEach();
    disk.dropUnsyncedPages("/data/" + TOPIC + "-2/" + FileNames.of(0, FileNames.LOG));
    broker.release();

    List<Errors> errors = errorsOf(sent);
    assertThat(errors.get(2)).isNotEqualTo(Errors.NONE);
    assertThat(errors).filteredOn(Errors.NONE::equals).hasSize(FEW - 1);
  }
}
