package dev.tidemark.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code consume} that format a record as a line. */
final class RecordLines {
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

  void print(ConsumerRecord<byte[], byte[]> record, OutputStream out) throws IOException {
    if (printOffset) {
      out.write((record.partition() + ":" + record.offset() + "\t").getBytes(UTF_8));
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
      out.write(orNull(record.key()));
      out.write(keySeparator.getBytes(UTF_8));
    }
    out.write(orNull(record.value()));
    out.write('\n');
  }

  private static byte[] orNull(byte @Nullable [] bytes) {
    return bytes == null ? "null".getBytes(UTF_8) : bytes;
  }
}
