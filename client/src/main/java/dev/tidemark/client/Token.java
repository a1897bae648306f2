package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;

/**
 * Identifies one record in the history of a partition. An offset alone is not enough, because a
 * failover can put another record there. Offset and leader epoch together are, because a leader
 * writes each offset at most once in its epoch.
 *
 * <p>The text form is unpadded URL-safe Base64 of a version byte, the four components in big-endian
 * order and a CRC-32C. The CRC detects damage, but the token is not signed.
 *
 * @param topicId the topic's id, which changes when a topic of that name is created again
 * @param partition the partition index
 * @param offset the offset of the record itself (inclusive), or -1 for {@link #start}
 * @param leaderEpoch the leader epoch of the batch that holds the record, or -1 for {@link #start}
 */
public record Token(Uuid topicId, int partition, long offset, int leaderEpoch)
    implements Comparable<Token> {
  private static final byte VERSION = 1;
  private static final int PAYLOAD_BYTES = 33;
  private static final int TEXT_LENGTH = 50;

  /** Rejects negative components, except those of {@link #start}. */
  public Token {
    Objects.requireNonNull(topicId, "topicId");
    boolean start = offset == -1 && leaderEpoch == -1;
    if (partition < 0 || offset == Long.MAX_VALUE || (!start && (offset < 0 || leaderEpoch < 0))) {
      throw new IllegalArgumentException(
          "Invalid token: no record has partition "
              + partition
              + ", offset "
              + offset
              + " and leader epoch "
              + leaderEpoch);
    }
  }

  /**
   * Returns the token that precedes every record. A read with it checks only that the topic id
   * matches.
   */
  public static Token start(Uuid topicId, int partition) {
    return new Token(topicId, partition, -1, -1);
  }

  /**
   * Parses the result of {@link #toString}.
   *
   * @throws IllegalArgumentException if the text is damaged or has an unknown version
   */
  public static Token parse(String text) {
    if (text.length() != TEXT_LENGTH) {
      throw invalid("it has " + text.length() + " characters instead of " + TEXT_LENGTH);
    }
    if (!text.matches("[A-Za-z0-9_-]+")) {
      throw invalid("it may contain only letters, digits, '-' and '_'");
    }
    ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
    // Also compare the re-encoded text, because the decoder ignores the last character's spare bits
    // and the checksum does not cover them.
    if (bytes.getInt(PAYLOAD_BYTES) != checksum(bytes) || !encode(bytes).equals(text)) {
      throw invalid("its checksum does not match");
    }
    byte version = bytes.get();
    if (version != VERSION) {
      throw new IllegalArgumentException(
          "Unsupported token version "
              + version
              + ". Upgrade to the release that issued the token.");
    }
    return new Token(
        new Uuid(bytes.getLong(), bytes.getLong()),
        bytes.getInt(),
        bytes.getLong(),
        bytes.getInt());
  }

  /** Returns whether this token precedes every record. */
  public boolean isStart() {
    return offset < 0;
  }

  /** Returns whether both tokens have the same topic id and partition, and so can be compared. */
  public boolean samePartition(Token other) {
    return topicId.equals(other.topicId) && partition == other.partition;
  }

  /**
   * Orders by leader epoch, then offset. A later write thus has a higher token even if an unclean
   * election reuses offsets; fencing depends on that. The text form does not sort in this order.
   *
   * @throws IllegalArgumentException unless {@link #samePartition} holds
   */
  @Override
  public int compareTo(Token other) {
    if (!samePartition(other)) {
      throw new IllegalArgumentException(
          "Tokens of different partitions have no order: "
              + topicId
              + ":"
              + partition
              + " and "
              + other.topicId
              + ":"
              + other.partition);
    }
    int byEpoch = Integer.compare(leaderEpoch, other.leaderEpoch);
    return byEpoch != 0 ? byEpoch : Long.compare(offset, other.offset);
  }

  /** Returns 50 characters that need no escaping in URLs, headers or shells. */
  @Override
  public String toString() {
    ByteBuffer bytes =
        ByteBuffer.allocate(PAYLOAD_BYTES + Integer.BYTES)
            .put(VERSION)
            .putLong(topicId.getMostSignificantBits())
            .putLong(topicId.getLeastSignificantBits())
            .putInt(partition)
            .putLong(offset)
            .putInt(leaderEpoch);
    return encode(bytes.putInt(checksum(bytes)));
  }

  private static String encode(ByteBuffer bytes) {
    return UTF_8
        .decode(Base64.getUrlEncoder().withoutPadding().encode(bytes.duplicate().clear()))
        .toString();
  }

  private static int checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(0, PAYLOAD_BYTES));
    return (int) crc.getValue();
  }

  private static IllegalArgumentException invalid(String cause) {
    return new IllegalArgumentException(
        "Invalid token: " + cause + ". Pass it exactly as a write or read returned it.");
  }
}
