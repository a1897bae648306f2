package dev.tidemark.logdir;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.protocol.field.PrivateField;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;

/**
 * A damaged replica's new copy or segment, or a lost tail, that does not fit, in a tagged field of
 * DescribeLogDirs.
 *
 * @param neededBytes the free space at which the copy starts, including what other copies still
 *     need
 */
public record WaitingCopy(String topic, int partition, long neededBytes, boolean isLostTail) {
  private static final int MAX_LISTED = 20;
  private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES + 2;
  private static final int MAX_TOPIC_BYTES = 255;

  /** Adds the first few copies to a log directory's result. */
  public static void putAll(List<WaitingCopy> copies, DescribeLogDirsResult result) {
    if (copies.isEmpty()) {
      return;
    }
    ByteBuffer out = ByteBuffer.allocate(MAX_LISTED * (HEADER_BYTES + MAX_TOPIC_BYTES));
    for (WaitingCopy copy : copies.subList(0, Math.min(copies.size(), MAX_LISTED))) {
      byte[] topic = copy.topic.getBytes(UTF_8);
      out.putLong(copy.neededBytes).putInt(copy.partition).put((byte) (copy.isLostTail ? 1 : 0));
      out.put((byte) topic.length).put(topic);
    }
    PrivateField.WAITING_COPIES.put(result, Arrays.copyOf(out.array(), out.position()));
  }

  /** Empty if the broker does not know the field. */
  public static List<WaitingCopy> allIn(DescribeLogDirsResult result) {
    List<WaitingCopy> copies = new ArrayList<>();
    ByteBuffer in = PrivateField.WAITING_COPIES.entriesIn(result);
    while (in.remaining() >= HEADER_BYTES) {
      long neededBytes = in.getLong();
      int partition = in.getInt();
      boolean isLostTail = in.get() != 0;
      byte[] topic = new byte[Byte.toUnsignedInt(in.get())];
      if (topic.length > in.remaining()) {
        break;
      }
      in.get(topic);
      copies.add(new WaitingCopy(new String(topic, UTF_8), partition, neededBytes, isLostTail));
    }
    return copies;
  }
}
