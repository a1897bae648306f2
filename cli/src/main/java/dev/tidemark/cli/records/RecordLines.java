package dev.tidemark.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions.Format;
import dev.tidemark.cli.schema.DecodeOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code consume} that format a record as a line. */
final class RecordLines {
  /** Always has three decimals, so that the column keeps its width and sorts as text. */
  private static final DateTimeFormatter TIMESTAMP =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      defaultValue = "text",
      description =
          "text, or json for one object per record and line, with all its fields. Default: text.")
  Format format = Format.TEXT;

  @Option(
      names = "--key-separator",
      paramLabel = "TEXT",
      description = "Print the key and this text before each value.")
  @Nullable String keySeparator;

  @Option(
      names = "--print-offset",
      description = "Start each line with PARTITION:OFFSET and a tab.")
  boolean printOffset;

  @Option(
      names = "--print-headers",
      description = "Print the headers as KEY=VALUE,... and a tab before the key or value.")
  boolean printHeaders;

  @Option(
      names = "--print-timestamp",
      description = "Print the timestamp in UTC and a tab, after the offset.")
  boolean printTimestamp;

  @Mixin DecodeOptions decoding = new DecodeOptions();

  void validate() throws CommandException {
    if ("".equals(keySeparator)) {
      throw CommandException.usage("--key-separator is empty; leave it out to print values only");
    }
    if (format == Format.JSON
        && (keySeparator != null || printOffset || printHeaders || printTimestamp)) {
      throw CommandException.usage(
          "--format json prints all fields; leave out --key-separator and the --print options");
    }
  }

  void print(ConsumerRecord<byte[], byte[]> record, OutputStream out) throws IOException {
    if (format == Format.JSON) {
      out.write(JsonLine.format(record, decoding));
    } else {
      printText(record, out);
    }
    out.write('\n');
  }

  private void printText(ConsumerRecord<byte[], byte[]> record, OutputStream out)
      throws IOException {
    if (printOffset) {
      out.write((record.partition() + ":" + record.offset() + "\t").getBytes(UTF_8));
    }
    if (printTimestamp) {
      long timeMs = record.timestamp();
      out.write(
          ((timeMs < 0 ? "null" : TIMESTAMP.format(Instant.ofEpochMilli(timeMs))) + "\t")
              .getBytes(UTF_8));
    }
    if (printHeaders) {
      String separator = "";
      for (Header header : record.headers()) {
        out.write((separator + header.key() + "=").getBytes(UTF_8));
        out.write(orNull(header.value()));
        separator = ",";
      }
      out.write('\t');
    }
    if (keySeparator != null) {
      out.write(orNull(decoding.bytes("key", record.key(), headersOf(record))));
      out.write(keySeparator.getBytes(UTF_8));
    }
    out.write(orNull(decoding.bytes("value", record.value(), headersOf(record))));
  }

  static DecodeOptions.Headers headersOf(ConsumerRecord<byte[], byte[]> record) {
    return key ->
        Optional.ofNullable(record.headers().lastHeader(key)).map(Header::value).orElse(null);
  }

  private static byte[] orNull(byte @Nullable [] bytes) {
    return bytes == null ? "null".getBytes(UTF_8) : bytes;
  }
}
