package dev.tidemark.cli.losttail;

import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.replica.losttail.LostTailEntry.State;
import dev.tidemark.server.survey.LostTailCalls;
import dev.tidemark.server.survey.LostTailId;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark lost-tail list}. */
@Command(name = "list", description = "Lists the known lost tails on all running brokers.")
public final class LostTailListCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Option(names = "--topic", paramLabel = "NAME", description = "Only this topic.")
  @Nullable String topic;

  private final List<Found> found = new ArrayList<>();
  private final List<Missing> missing = new ArrayList<>();

  private record Found(LostTailId id, LostTailEntry entry) {}

  /** A broker whose list is missing or incomplete. The reason has no final period. */
  private record Missing(int broker, String reason, boolean isFenced) {}

  @Override
  protected void validateArguments() throws CommandException {
    if (topic != null) {
      Topics.requireName(topic);
    }
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    if (topic != null) {
      Topics.requireAll(admin, List.of(topic));
    }
    for (Node broker : LostTailLookup.brokers(admin)) {
      if (broker.isFenced()) {
        String reason = "Broker " + broker.id() + " is fenced and was not asked";
        missing.add(new Missing(broker.id(), reason, true));
      } else {
        collect(broker);
      }
    }
    found.sort(Comparator.comparing(Found::entry, LostTailCalls.worstFirst()));
    for (Missing one : missing) {
      System.err.println((one.isFenced ? "" : "Incomplete list: ") + one.reason + ".");
    }
    output.print(document(), this::printText);
    if (!missing.stream().allMatch(Missing::isFenced)) {
      throw CommandException.failed(
          "the list of lost tails is incomplete; fix the errors above and try again");
    }
  }

  private Map<String, @Nullable Object> document() {
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("lostTails", found.stream().map(LostTailListCommand::document).toList());
    document.put(
        "missing",
        missing.stream().map(one -> Map.of("broker", one.broker, "why", one.reason)).toList());
    return document;
  }

  /**
   * Lists one broker's lost tails. A failure is only recorded, so that the lost tails of the other
   * brokers are still shown.
   */
  private void collect(Node broker) throws CommandException {
    int id = broker.id();
    try {
      LostTailCalls.Listed listed = new LostTailCalls(bootstrap.caller()).list(broker, topic);
      listed.entries().forEach(entry -> found.add(new Found(LostTailId.of(id, entry), entry)));
      int more = listed.count() - listed.entries().size();
      if (more > 0) {
        String reason = "broker %d has %d more; name a topic with --topic".formatted(id, more);
        missing.add(new Missing(id, reason, false));
      }
      for (String unreadable : listed.unreadable()) {
        missing.add(new Missing(id, "broker " + id + " cannot read " + unreadable, false));
      }
    } catch (CommandException | IOException e) {
      if (e.getCause() instanceof AuthorizationException) {
        throw CommandException.failed(e);
      }
      missing.add(new Missing(id, String.valueOf(e.getMessage()), false));
    }
  }

  private void printText() {
    if (found.isEmpty()) {
      System.err.println(
          missing.isEmpty()
              ? "No lost tails are known."
              : "No lost tails on the brokers that responded.");
      return;
    }
    TextTable table =
        new TextTable(
            "LOST-TAIL",
            "STATE",
            "OF-BROKER",
            "EPOCH",
            "OFFSETS",
            "RECORDS",
            "COMMITTED",
            "BYTES",
            "KEPT",
            "NOTED");
    for (Found one : found) {
      LostTailEntry entry = one.entry;
      table.add(
          one.id,
          entry.state(),
          entry.ofBroker(),
          epochs(entry),
          offsets(entry),
          records(entry),
          orNull(entry.committedRecords()),
          orNull(entry.bytes()),
          isExact(entry) ? entry.keptBytes() : null,
          Instant.ofEpochMilli(entry.atMs()));
    }
    table.print();
  }

  private static boolean isExact(LostTailEntry entry) {
    return entry.state() == State.EXACT;
  }

  private static String epochs(LostTailEntry entry) {
    return entry.firstEpoch() == entry.lastEpoch()
        ? "" + entry.firstEpoch()
        : entry.firstEpoch() + " to " + entry.lastEpoch();
  }

  private static String offsets(LostTailEntry entry) {
    if (isExact(entry)) {
      return entry.startOffset() + " to " + (entry.endOffset() - 1);
    }
    return "from " + entry.startOffset();
  }

  public static String records(LostTailEntry entry) {
    if (isExact(entry)) {
      return "" + entry.records();
    }
    long known = entry.endOffset() - entry.startOffset();
    return known == 0 ? "unknown" : "at least " + known;
  }

  private static @Nullable Long orNull(long number) {
    return number < 0 ? null : number;
  }

  private static Map<String, @Nullable Object> document(Found one) {
    LostTailEntry entry = one.entry;
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("id", one.id.toString());
    document.put("listedBy", one.id.broker());
    document.put("topic", entry.topic());
    document.put("partition", entry.partition());
    document.put("state", entry.state().toString());
    document.put("ofBroker", entry.ofBroker());
    document.put("firstEpoch", entry.firstEpoch());
    document.put("lastEpoch", entry.lastEpoch());
    document.put("leaderEpoch", entry.leaderEpoch());
    document.put("firstOffset", entry.startOffset());
    document.put("lastOffset", isExact(entry) ? entry.endOffset() - 1 : null);
    document.put("records", orNull(entry.records()));
    document.put("recordsAtLeast", atLeast(entry));
    document.put("committedRecords", orNull(entry.committedRecords()));
    document.put("bytes", orNull(entry.bytes()));
    document.put("keptBytes", entry.keptBytes());
    document.put("seenBeforeMs", orNull(entry.seenBeforeMs()));
    document.put("notedMs", entry.atMs());
    return document;
  }

  /**
   * The value of {@code recordsAtLeast}. Until the lost tail's state is EXACT this counts offsets,
   * so it can overstate the records of a compacted log.
   */
  private static long atLeast(LostTailEntry entry) {
    return isExact(entry) ? entry.records() : entry.endOffset() - entry.startOffset();
  }
}
