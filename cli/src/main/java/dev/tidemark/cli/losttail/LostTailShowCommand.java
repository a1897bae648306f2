package dev.tidemark.cli.losttail;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.protocol.StoredRecords;
import dev.tidemark.protocol.StoredRecords.Stored;
import dev.tidemark.protocol.StoredRecords.StoredHeader;
import dev.tidemark.replica.LostTailEntry;
import dev.tidemark.replica.LostTailEntry.State;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidemark lost-tail show}. */
@Command(name = "show", description = "Prints the stored records of a lost tail.")
final class LostTailShowCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Parameters(paramLabel = "LOST-TAIL", description = "The id, as shown by 'lost-tail list'.")
  String name = "";

  @Override
  protected void validateArguments() throws CommandException {
    LostTailId unused = LostTailId.parse(name);
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    LostTailId id = LostTailId.parse(name);
    Node broker = LostTailCalls.broker(admin, id);
    LostTailEntry entry = entry(broker, id);
    if (entry.state() != State.EXACT) {
      throw CommandException.failed(
          entry.state() == State.GONE
              ? "these records are gone: broker " + entry.ofBroker() + " restarted without its log"
              : "the records of broker "
                  + entry.ofBroker()
                  + " are unknown until it rejoins; start it, then list again. If its replica was reassigned, they cannot be determined: drop the entry");
    }
    List<Stored> records = StoredRecords.of(new LostTailCalls(bootstrap.caller()).read(broker, id));
    ResentRecords resent =
        ResentRecords.find(
            admin, bootstrap.caller(), new TopicPartition(id.topic(), id.partition()), records);
    output.print(
        records.stream().map(record -> document(record, resent)).toList(),
        () -> printText(records, resent));
    if (resent.count() > 0) {
      System.err.printf(
          "Resent by their producer and in the log: %d of %d records. Do not write those again.%n",
          resent.count(), entry.records());
    }
    long notKept = entry.records() - records.size();
    if (notKept > 0) {
      System.err.println(
          "Of "
              + entry.records()
              + " records, the last "
              + notKept
              + " were not stored; see tidemark.lost.tail.max.bytes.");
    }
  }

  private LostTailEntry entry(Node broker, LostTailId id) throws CommandException {
    for (LostTailEntry entry :
        new LostTailCalls(bootstrap.caller()).list(broker, id.topic()).entries()) {
      if (id.identifies(entry)) {
        return entry;
      }
    }
    throw CommandException.failed(
        "broker " + id.broker() + " lists no lost tail " + id + "; see 'tidemark lost-tail list'");
  }

  private static void printText(List<Stored> records, ResentRecords resent) {
    TextTable table = new TextTable("OFFSET", "EPOCH", "TIMESTAMP", "KEY", "VALUE");
    for (Stored record : records) {
      Long resentAt = resent.offsetOf(record);
      table.add(
          record.offset() + (resentAt == null ? "" : " (resent at " + resentAt + ")"),
          record.leaderEpoch(),
          Instant.ofEpochMilli(record.timestampMs()),
          record.control() ? null : text(record.key()),
          record.control() ? "(end of a transaction)" : text(record.value()));
    }
    table.print();
  }

  private static @Nullable String text(@Nullable ByteBuffer bytes) {
    return bytes == null ? null : UTF_8.decode(bytes.duplicate()).toString();
  }

  private static Map<String, @Nullable Object> document(Stored record, ResentRecords resent) {
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("offset", record.offset());
    document.put("leaderEpoch", record.leaderEpoch());
    document.put("timestampMs", record.timestampMs());
    document.put("control", record.control());
    putBytes(document, "key", record.key());
    putBytes(document, "value", record.value());
    List<Object> headers = new ArrayList<>();
    for (StoredHeader header : record.headers()) {
      Map<String, @Nullable Object> one = new LinkedHashMap<>();
      one.put("key", header.key());
      putBytes(one, "value", header.value());
      headers.add(one);
    }
    document.put("headers", headers);
    document.put("resentAt", resent.offsetOf(record));
    return document;
  }

  /** Puts valid UTF-8 as text, and other bytes in Base64 under {@code name + "Base64"}. */
  private static void putBytes(
      Map<String, @Nullable Object> document, String name, @Nullable ByteBuffer bytes) {
    if (bytes == null) {
      document.put(name, null);
      return;
    }
    try {
      document.put(name, UTF_8.newDecoder().decode(bytes.duplicate()).toString());
    } catch (CharacterCodingException e) {
      document.put(
          name + "Base64", UTF_8.decode(Base64.getEncoder().encode(bytes.duplicate())).toString());
    }
  }
}
