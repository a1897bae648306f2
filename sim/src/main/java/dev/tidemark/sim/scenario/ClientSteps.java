package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.ACKS;
import static dev.tidemark.sim.scenario.Slot.BROKER;
import static dev.tidemark.sim.scenario.Slot.NUMBER;
import static dev.tidemark.sim.scenario.Slot.PRODUCER;
import static dev.tidemark.sim.scenario.Slot.RECORD;
import static dev.tidemark.sim.scenario.Slot.RECORDS;
import static dev.tidemark.sim.scenario.Slot.SEQUENCE;

import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.Write;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** The steps that produce records. */
final class ClientSteps {
  private static final short FIRST_EPOCH = 0;

  static final List<Step> ALL =
      List.of(
          Step.of("produce NUMBER records to BROKER [with ACKS]", ClientSteps::produceMany),
          Step.of("produce RECORD of NUMBER bytes to BROKER [with ACKS]", ClientSteps::produceLong),
          Step.of(
              "produce RECORDS to BROKER [with ACKS] [as producer PRODUCER [from sequence"
                  + " SEQUENCE]]",
              ClientSteps::produce),
          Step.of("retry RECORD at BROKER", ClientSteps::retry));

  private ClientSteps() {}

  private static void produce(Play play, Phrase.Said said) {
    send(play, said.one(RECORDS), said, batch(play, said));
  }

  static MemoryRecords batch(Play play, Phrase.Said said) {
    List<String> values = said.all(RECORDS);
    SimpleRecord[] records = records(play, values);
    MemoryRecords batch;
    if (said.has(PRODUCER)) {
      int producer = said.number(PRODUCER);
      if (said.has(SEQUENCE)) {
        play.setSequence(producer, said.number(SEQUENCE));
      }
      batch =
          MemoryRecords.withIdempotentRecords(
              Compression.NONE,
              producer,
              FIRST_EPOCH,
              play.takeSequence(producer, records.length),
              records);
    } else {
      batch = MemoryRecords.withRecords(Compression.NONE, records);
    }
    return batch;
  }

  /** Produces one filler record, and waits for the response. */
  static void produceQuietly(Play play, int broker) {
    ReplicaStage stage = play.stage();
    Write write =
        stage
            .client()
            .produce(
                broker,
                (short) 1,
                MemoryRecords.withRecords(Compression.NONE, records(play, List.of("w"))));
    stage.cluster.await("the answer to a write", () -> !write.isPending());
  }

  static SimpleRecord[] records(Play play, List<String> values) {
    long nowMs = nowMs(play.stage());
    return values.stream()
        .map(value -> record(nowMs, value, bytes(value)))
        .toArray(SimpleRecord[]::new);
  }

  /** The text before an equals sign in the record's name is its key. */
  private static SimpleRecord record(long nowMs, String name, byte[] value) {
    int equals = name.indexOf('=');
    return equals < 0
        ? new SimpleRecord(nowMs, value)
        : new SimpleRecord(nowMs, bytes(name.substring(0, equals)), value);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static long nowMs(ReplicaStage stage) {
    return stage.node(stage.controller()).machine().clock().wallMs();
  }

  private static void produceMany(Play play, Phrase.Said said) {
    List<String> values =
        IntStream.range(0, said.number(NUMBER)).mapToObj(number -> "r" + number).toList();
    send(
        play,
        values.get(0),
        said,
        MemoryRecords.withRecords(Compression.NONE, records(play, values)));
  }

  /** Produces a batch of one record whose total size is the given number of bytes. */
  private static void produceLong(Play play, Phrase.Said said) {
    String name = said.one(RECORD);
    int bytes = said.number(NUMBER);
    long nowMs = nowMs(play.stage());
    int valueBytes = bytes;
    MemoryRecords batch;
    do {
      if (--valueBytes < name.length()) {
        throw new Mistake("a batch of " + bytes + " bytes is too small for a record");
      }
      batch =
          MemoryRecords.withRecords(
              Compression.NONE, record(nowMs, name, Arrays.copyOf(bytes(name), valueBytes)));
    } while (batch.sizeInBytes() > bytes);
    send(play, said.one(RECORD), said, batch);
  }

  private static void retry(Play play, Phrase.Said said) {
    String record = said.one(RECORD);
    send(play, record, said, play.write(record).batch());
  }

  static short acks(Phrase.Said said) {
    return switch (said.has(ACKS) ? said.one(ACKS) : "acks=all") {
      case "acks=1" -> 1;
      case "acks=0" -> 0;
      default -> -1;
    };
  }

  private static void send(Play play, String record, Phrase.Said said, MemoryRecords batch) {
    Write write =
        play.stage().client().produce(play.broker(said.number(BROKER)), acks(said), batch);
    play.note(record, write);
    play.stage().settle();
  }
}
