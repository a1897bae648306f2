package dev.tidemark.cli.losttail;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.JsonBytes;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.schema.DecodeOptions;
import dev.tidemark.protocol.batch.StoredRecords.Stored;
import dev.tidemark.server.survey.LostTailId;
import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidemark lost-tail show}. */
@Command(name = "show", description = "Prints the stored records of a lost tail.")
final class LostTailShowCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Mixin DecodeOptions decoding = new DecodeOptions();

  @Parameters(paramLabel = "LOST-TAIL", description = "The id, as shown by 'lost-tail list'.")
  String name = "";

  @Override
  protected void validateArguments() throws CommandException {
    LostTailId _ = LostTailLookup.parse(name);
  }

  @Override
  protected void run(Admin admin) throws CommandException, IOException, InterruptedException {
    decoding.connect(bootstrap);
    LostTailContent content =
        LostTailContent.read(admin, bootstrap.caller(), LostTailLookup.parse(name));
    List<Stored> records = content.records();
    ResentRecords resent = content.resent();
    output.print(
        records.stream().map(record -> document(record, resent)).toList(),
        () -> printText(records, resent));
    if (resent.count() > 0) {
      System.err.printf(
          "Resent by their producer and in the log: %d of %d records. Do not write those again.%n",
          resent.count(), content.entry().records());
    }
    content.warnIfIncomplete();
  }

  private void printText(List<Stored> records, ResentRecords resent) {
    TextTable table = new TextTable("OFFSET", "EPOCH", "TIMESTAMP", "KEY", "VALUE");
    for (Stored record : records) {
      Long resentAt = resent.offsetOf(record);
      table.add(
          record.offset() + (resentAt == null ? "" : " (resent at " + resentAt + ")"),
          record.leaderEpoch(),
          Instant.ofEpochMilli(record.timestampMs()),
          record.control()
              ? null
              : text(decoding.bytes("key", Utils.toNullableArray(record.key()), headersOf(record))),
          record.control()
              ? "(end of a transaction)"
              : text(
                  decoding.bytes(
                      "value", Utils.toNullableArray(record.value()), headersOf(record))));
    }
    table.print();
  }

  private static @Nullable String text(byte @Nullable [] bytes) {
    return bytes == null ? null : new String(bytes, UTF_8);
  }

  private static DecodeOptions.Headers headersOf(Stored record) {
    return key ->
        record.headers().stream()
            .filter(one -> one.key().equals(key))
            .reduce((earlier, later) -> later)
            .map(one -> Utils.toNullableArray(one.value()))
            .orElse(null);
  }

  private Map<String, @Nullable Object> document(Stored record, ResentRecords resent) {
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("offset", record.offset());
    document.put("leaderEpoch", record.leaderEpoch());
    document.put("timestampMs", record.timestampMs());
    document.put("control", record.control());
    decoding.put(document, "key", Utils.toNullableArray(record.key()), headersOf(record));
    decoding.put(document, "value", Utils.toNullableArray(record.value()), headersOf(record));
    document.put(
        "headers",
        record.headers().stream().map(one -> JsonBytes.header(one.key(), one.value())).toList());
    document.put("resentAt", resent.offsetOf(record));
    return document;
  }
}
