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

  private static void produce(ScenarioContext context, Phrase.Args args) {
    send(context, args.one(RECORDS), args, batch(context, args));
  }

  static MemoryRecords batch(ScenarioContext context, Phrase.Args args) {
    List<String> values = args.all(RECORDS);
    SimpleRecord[] records = records(context, values);
    MemoryRecords batch;
    if (args.has(PRODUCER)) {
      int producer = args.number(PRODUCER);
      if (args.has(SEQUENCE)) {
        context.setSequence(producer, args.number(SEQUENCE));
      }
      batch =
          MemoryRecords.withIdempotentRecords(
              Compression.NONE,
              producer,
              FIRST_EPOCH,
              context.takeSequence(producer, records.length),
              records);
    } else {
      batch = MemoryRecords.withRecords(Compression.NONE, records);
    }
    return batch;
  }

  /** Produces one filler record, and waits for the response. */
  static void produceQuietly(ScenarioContext context, int broker) {
    ReplicaStage stage = context.stage();
    Write write =
        stage
            .client()
            .produce(
                broker,
                (short) 1,
                MemoryRecords.withRecords(Compression.NONE, records(context, List.of("w"))));
    stage.cluster.await("the Produce response", () -> !write.isPending());
  }

  static SimpleRecord[] records(ScenarioContext context, List<String> values) {
    long nowMs = nowMs(context.stage());
    return values.stream()
        .map(value -> record(nowMs, value, bytes(value)))
        .toArray(SimpleRecord[]::new);
  }

  /** Builds a record. If its name contains an equals sign, the text before that sign is the key. */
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

  private static void produceMany(ScenarioContext context, Phrase.Args args) {
    List<String> values =
        IntStream.range(0, args.number(NUMBER)).mapToObj(number -> "r" + number).toList();
    send(
        context,
        values.get(0),
        args,
        MemoryRecords.withRecords(Compression.NONE, records(context, values)));
  }

  /** Produces a batch of one record whose total size is the given number of bytes. */
  private static void produceLong(ScenarioContext context, Phrase.Args args) {
    String name = args.one(RECORD);
    int bytes = args.number(NUMBER);
    long nowMs = nowMs(context.stage());
    int valueBytes = bytes;
    MemoryRecords batch;
    do {
      if (--valueBytes < name.length()) {
        throw new InvalidScenarioException(
            "a batch of " + bytes + " bytes is too small for a record");
      }
      batch =
          MemoryRecords.withRecords(
              Compression.NONE, record(nowMs, name, Arrays.copyOf(bytes(name), valueBytes)));
    } while (batch.sizeInBytes() > bytes);
    send(context, args.one(RECORD), args, batch);
  }

  private static void retry(ScenarioContext context, Phrase.Args args) {
    String record = args.one(RECORD);
    send(context, record, args, context.write(record).batch());
  }

  static short acks(Phrase.Args args) {
    return switch (args.has(ACKS) ? args.one(ACKS) : "acks=all") {
      case "acks=1" -> 1;
      case "acks=0" -> 0;
      default -> -1;
    };
  }

  private static void send(
      ScenarioContext context, String record, Phrase.Args args, MemoryRecords batch) {
    Write write =
        context.stage().client().produce(context.broker(args.number(BROKER)), acks(args), batch);
    context.track(record, write);
    context.stage().settle();
  }
}
