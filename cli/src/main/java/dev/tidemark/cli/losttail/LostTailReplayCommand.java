package dev.tidemark.cli.losttail;

import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.losttail.ReplaySelection.Choice;
import dev.tidemark.protocol.batch.StoredRecords.Stored;
import dev.tidemark.server.survey.LostTailId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark lost-tail replay}. */
@Command(
    name = "replay",
    description =
        "Writes records of a lost tail again, with their keys, headers and timestamps. They follow"
            + " the newer records, so in a compacted topic they replace newer values. Records that"
            + " their idempotent producer has resent are skipped.")
final class LostTailReplayCommand extends AdminCommand {
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  @Mixin OutputOptions output = new OutputOptions();

  @Parameters(paramLabel = "LOST-TAIL", description = "The id, as shown by 'lost-tail list'.")
  String name = "";

  @Option(
      names = "--offsets",
      paramLabel = "LIST",
      description = "The offsets to write, such as 4,7-9, as shown by 'lost-tail show'.")
  @Nullable String offsets;

  @Option(names = "--all", description = "Write all records.")
  boolean all;

  @Option(
      names = "--to-topic",
      paramLabel = "TOPIC",
      description = "Write to this topic, partitioned by key. Default: the original partition.")
  @Nullable String toTopic;

  @Option(
      names = "--include-transactional",
      description = "Also write records of transactions, which may have been aborted.")
  boolean withTransactional;

  @Option(
      names = "--property",
      paramLabel = "KEY=VALUE",
      description = "A Kafka producer config; may be repeated.")
  Properties properties = new Properties();

  @Option(names = "--dry-run", description = "Print what would be written, and write nothing.")
  boolean dryRun;

  private ReplaySelection selection = ReplaySelection.ALL;

  /** Where each record was written, by its offset in the lost tail. */
  private final Map<Long, RecordMetadata> written = new HashMap<>();

  @Override
  protected void validateArguments() throws CommandException {
    LostTailId _ = LostTailLookup.parse(name);
    if ((offsets == null) != all) {
      throw CommandException.usage("give either --offsets or --all");
    }
    if (offsets != null) {
      selection = ReplaySelection.parse(offsets);
    }
    if (toTopic != null) {
      Topics.requireName(toTopic);
    }
  }

  @Override
  protected void run(Admin admin) throws CommandException, IOException, InterruptedException {
    LostTailId id = LostTailLookup.parse(name);
    Topics.requireAll(admin, List.of(toTopic == null ? id.topic() : toTopic));
    LostTailContent content = LostTailContent.read(admin, bootstrap.caller(), id);
    if (all && !content.resent().isComplete()) {
      throw CommandException.failed(
          "--all could write records twice, because the search for resent ones did not finish; choose them with --offsets");
    }
    List<Choice> choices =
        selection.choose(content.records(), content.resent()::offsetOf, withTransactional);
    content.warnIfIncomplete();
    try {
      if (!dryRun) {
        write(id, choices);
      }
    } finally {
      output.print(choices.stream().map(this::document).toList(), () -> printText(choices));
    }
    System.err.println(
        dryRun
            ? "Nothing was changed."
            : "Written: %d. A second replay would write them again; finish with 'tidemark lost-tail drop %s'."
                .formatted(written.size(), id));
  }

  /** Waits for each record, so that after a failure it is clear where to continue. */
  private void write(LostTailId id, List<Choice> choices)
      throws CommandException, InterruptedException {
    Properties configs = bootstrap.clientProperties(properties);
    configs.putIfAbsent("linger.ms", "0");
    configs.putIfAbsent("max.block.ms", "30000");
    configs.putIfAbsent("request.timeout.ms", "10000");
    configs.putIfAbsent("delivery.timeout.ms", "30000");
    Producer<byte[], byte[]> producer =
        new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
    try {
      for (Choice choice : choices) {
        if (choice.skipReason() == null) {
          send(producer, id, choice.record());
        }
      }
    } finally {
      producer.close(CLOSE_TIMEOUT);
    }
  }

  private void send(Producer<byte[], byte[]> producer, LostTailId id, Stored record)
      throws CommandException, InterruptedException {
    List<Header> headers = new ArrayList<>();
    record
        .headers()
        .forEach(
            one -> headers.add(new RecordHeader(one.key(), Utils.toNullableArray(one.value()))));
    ProducerRecord<byte[], byte[]> copy =
        new ProducerRecord<>(
            toTopic == null ? id.topic() : toTopic,
            toTopic == null ? id.partition() : null,
            record.timestampMs() < 0 ? null : record.timestampMs(),
            Utils.toNullableArray(record.key()),
            Utils.toNullableArray(record.value()),
            headers);
    try {
      written.put(record.offset(), producer.send(copy).get());
    } catch (ExecutionException | KafkaException e) {
      throw CommandException.failed(
          "writing offset %d failed, and later ones were not tried: %s; after a timeout, %s may have it anyway; continue with --offsets"
              .formatted(record.offset(), FailureText.clause(e), copy.topic()),
          e);
    }
  }

  private void printText(List<Choice> choices) {
    TextTable table = new TextTable("OFFSET", "RESULT");
    for (Choice choice : choices) {
      RecordMetadata place = written.get(choice.record().offset());
      String result = dryRun ? "would be written" : "not acknowledged";
      if (choice.skipReason() != null) {
        result = "skipped: " + choice.skipReason();
      } else if (place != null) {
        result =
            "written to %s-%d at %d".formatted(place.topic(), place.partition(), place.offset());
      }
      table.add(choice.record().offset(), result);
    }
    table.print();
  }

  private Map<String, @Nullable Object> document(Choice choice) {
    RecordMetadata place = written.get(choice.record().offset());
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("offset", choice.record().offset());
    document.put("skipped", choice.skipReason());
    document.put("newPartition", place == null ? null : place.partition());
    document.put("newOffset", place == null ? null : place.offset());
    return document;
  }
}
