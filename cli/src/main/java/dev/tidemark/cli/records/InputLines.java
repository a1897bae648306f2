package dev.tidemark.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions.Format;
import dev.tidemark.cli.common.TextTable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code produce} that turn a line into a record. */
final class InputLines {
  private static final long YEAR_2001_SECONDS = 1_000_000_000;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      defaultValue = "text",
      description =
          "text, or json for one object per line as 'consume --format json' prints it, such as"
              + " {\"key\":\"k\",\"value\":\"v\"}; a null value is a tombstone. Default: text.")
  Format format = Format.TEXT;

  @Option(
      names = "--key-separator",
      paramLabel = "TEXT",
      description =
          "The text between key and value in a line; without it, records have no key. With it, blank lines are skipped.")
  @Nullable String keySeparator;

  @Option(
      names = "--tombstones",
      description = "Write an empty value as a tombstone. Needs --key-separator.")
  boolean tombstones;

  @Option(
      names = "--partition-by-key",
      description =
          "Ignore the partition that a JSON line names, as for a copy to another number of partitions.")
  boolean partitionsByKey;

  @Option(
      names = {"-H", "--header"},
      paramLabel = "KEY=VALUE",
      description = "A header for every record; may be repeated.")
  List<String> headerTexts = new ArrayList<>();

  @Mixin InputSchemas schemas = new InputSchemas();

  private final List<Header> headers = new ArrayList<>();
  private boolean hasWarned;

  void validate() throws CommandException {
    for (String text : headerTexts) {
      int at = text.indexOf('=');
      if (at < 1) {
        throw CommandException.usage("--header '" + text + "' is not of the form KEY=VALUE");
      }
      headers.add(new RecordHeader(text.substring(0, at), text.substring(at + 1).getBytes(UTF_8)));
    }
    if (keySeparator != null && keySeparator.isEmpty()) {
      throw CommandException.usage(
          "--key-separator is empty; leave it out for records without keys");
    }
    if (format == Format.JSON && (keySeparator != null || tombstones)) {
      throw CommandException.usage(
          "--key-separator and --tombstones apply to text; in JSON, give \"key\", and \"value\": null for a tombstone");
    }
    if (schemas.keySubject != null && format == Format.TEXT && keySeparator == null) {
      throw CommandException.usage(
          "--key-schema needs --key-separator or --format json, since records have no key otherwise");
    }
    if (tombstones && keySeparator == null) {
      throw CommandException.usage(
          "--tombstones needs --key-separator, to say which key to delete");
    }
  }

  /**
   * Returns null for a line that is skipped.
   *
   * @param partition overrides the partition that a JSON line names
   */
  @Nullable ProducerRecord<byte[], byte[]> parse(
      byte[] line, String topic, @Nullable Integer partition) throws InvalidLineException {
    if (format == Format.JSON) {
      return isBlank(line)
          ? null
          : warnOfSeconds(
              JsonLine.parse(line, topic, partition, partitionsByKey, headers, schemas));
    }
    if (keySeparator == null) {
      return schemas.encodes("value") && isBlank(line)
          ? null
          : new ProducerRecord<>(
              topic, partition, (byte[]) null, schemas.encode("value", line), headers);
    }
    byte[] separator = keySeparator.getBytes(UTF_8);
    int at = indexOf(line, separator);
    if (at < 0 && isBlank(line)) {
      return null;
    }
    if (at < 0) {
      throw new InvalidLineException(
          "('%s') has no '%s'"
              .formatted(
                  TextTable.escape(JsonLine.shortened(new String(line, UTF_8))), keySeparator),
          "leave --key-separator out for records without a key");
    }
    byte[] value = Arrays.copyOfRange(line, at + separator.length, line.length);
    return new ProducerRecord<>(
        topic,
        partition,
        schemas.encode("key", Arrays.copyOf(line, at)),
        tombstones && value.length == 0 ? null : schemas.encode("value", value),
        headers);
  }

  /** Such a time is valid, but lies in early 1970, so retention deletes the record at once. */
  private ProducerRecord<byte[], byte[]> warnOfSeconds(ProducerRecord<byte[], byte[]> record) {
    Long time = record.timestamp();
    if (!hasWarned && time != null && time >= YEAR_2001_SECONDS && time < 10 * YEAR_2001_SECONDS) {
      hasWarned = true;
      System.err.printf(
          "Warning: the timestamp %d is taken as milliseconds, which is %s; retention may delete the record at once.%n",
          time, Instant.ofEpochMilli(time));
    }
    return record;
  }

  private static boolean isBlank(byte[] line) {
    return new String(line, UTF_8).isBlank();
  }

  private static int indexOf(byte[] line, byte[] separator) {
    for (int i = 0; i + separator.length <= line.length; i++) {
      if (Arrays.equals(line, i, i + separator.length, separator, 0, separator.length)) {
        return i;
      }
    }
    return -1;
  }
}
