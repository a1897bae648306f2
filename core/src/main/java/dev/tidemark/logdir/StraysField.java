package dev.tidemark.logdir;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.env.Directory;
import dev.tidemark.protocol.field.PrivateField;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;

/**
 * The stray directories of one log directory, in a tagged field of DescribeLogDirs.
 *
 * @param names the first few of them, sorted
 */
public record StraysField(int count, List<String> names) {
  static final StraysField NONE = new StraysField(0, List.of());

  private static final int MAX_NAMES = 20;

  /** Lists the directory, since an operator may delete strays at any time. Blocks. */
  static StraysField list(Directory logDir) throws IOException {
    List<String> all =
        logDir.list().stream()
            .filter(name -> name.endsWith(LogDirectory.STRAY_SUFFIX))
            .filter(PartitionDirectoryNames::isPartitionDir)
            .toList();
    return new StraysField(all.size(), all.stream().limit(MAX_NAMES).toList());
  }

  void putIn(DescribeLogDirsResult result) {
    if (count > 0) {
      byte[] text = String.join("\n", names).getBytes(UTF_8);
      PrivateField.STRAYS.put(
          result, ByteBuffer.allocate(Integer.BYTES + text.length).putInt(count).put(text).array());
    }
  }

  /** Has no strays if the broker does not know the field. */
  public static StraysField in(DescribeLogDirsResult result) {
    ByteBuffer field = PrivateField.STRAYS.bufferIn(result, Integer.BYTES);
    return field == null
        ? NONE
        : new StraysField(field.getInt(), UTF_8.decode(field).toString().lines().toList());
  }

  /** The topic in one of the {@link #names}; shortened if the name would have been too long. */
  public static String topicOf(String name) {
    return name.replaceFirst("-[^-]+" + LogDirectory.STRAY_SUFFIX + "$", "");
  }
}
