package dev.tidemark.cli.records;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads lines as bytes, whatever their encoding. A line ends with LF, CR LF or the end of the
 * input.
 */
final class LineReader {
  private static final int BUFFER_BYTES = 64 << 10;
  private static final byte[] UTF_8_MARK = "\uFEFF".getBytes(UTF_8);
  private static final List<byte[]> UTF_16_MARKS =
      List.of("\uFEFF".getBytes(UTF_16BE), "\uFEFF".getBytes(UTF_16LE));

  /** In JSON, one byte may take six. */
  private static final int MAX_ESCAPE_BYTES = 6;

  /** Parsing and sending a line copies it several times. */
  private static final int HEAP_PER_BYTE = 8;

  private final InputStream in;
  private final long maxBytes;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int position;
  private int limit;
  private boolean started;

  /** {@code maxRecordBytes} is the producer's {@code max.request.size}. */
  LineReader(InputStream in, long maxRecordBytes) {
    this.maxBytes =
        Math.min(
            MAX_ESCAPE_BYTES * maxRecordBytes + BUFFER_BYTES,
            Runtime.getRuntime().maxMemory() / HEAP_PER_BYTE);
    this.in = in;
  }

  /**
   * Returns the next line without its terminator, or null at the end. Drops a leading byte order
   * mark.
   */
  byte @Nullable [] next() throws IOException, InvalidLineException {
    byte[] line = readLine();
    if (started || line == null) {
      return line;
    }
    started = true;
    if (UTF_16_MARKS.stream().anyMatch(mark -> startsWith(line, mark))) {
      throw new IOException("the input is UTF-16; convert it with 'iconv -f UTF-16 -t UTF-8'");
    }
    return startsWith(line, UTF_8_MARK)
        ? Arrays.copyOfRange(line, UTF_8_MARK.length, line.length)
        : line;
  }

  private static boolean startsWith(byte[] line, byte[] mark) {
    return Arrays.equals(Arrays.copyOf(line, mark.length), mark);
  }

  private byte @Nullable [] readLine() throws IOException, InvalidLineException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    while (true) {
      if (position == limit) {
        limit = in.read(buffer);
        position = 0;
        if (limit <= 0) {
          limit = 0;
          return line.size() == 0 ? null : line.toByteArray();
        }
      }
      int end = position;
      while (end < limit && buffer[end] != '\n') {
        end++;
      }
      if ((long) line.size() + end - position > maxBytes) {
        throw new InvalidLineException(
            "is longer than " + maxBytes + " bytes",
            "give one record per line; for larger records, raise --property max.request.size and -Xmx in TIDEMARK_HEAP_OPTS");
      }
      line.write(buffer, position, end - position);
      boolean ended = end < limit;
      position = ended ? end + 1 : end;
      if (ended) {
        byte[] bytes = line.toByteArray();
        boolean cr = bytes.length > 0 && bytes[bytes.length - 1] == '\r';
        return cr ? Arrays.copyOf(bytes, bytes.length - 1) : bytes;
      }
    }
  }

  /** Whether the next read would block. */
  boolean wouldBlock() throws IOException {
    return position == limit && in.available() == 0;
  }
}
