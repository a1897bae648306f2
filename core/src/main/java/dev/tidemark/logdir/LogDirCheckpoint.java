package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.log.LogSummary;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.HostedReplica;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoint of a log directory: the offsets and summary of each partition, in one file.
 * Kafka's three checkpoint files are written only for its tools, because they have only topic names
 * and would apply a deleted topic's offsets to a recreated one. Here each entry has a topic id, and
 * all its offsets are written atomically.
 *
 * <p>The format: a version, the kernel's boot id, the number of entries, the entries, their
 * verified and difference offsets (which 0.1.0 neither writes nor reads), and the CRC-32C of all
 * that. Numbers are big-endian; strings are UTF-8 with a 2-byte length.
 */
public final class LogDirCheckpoint {
  public static final String FILE = "tidemark-checkpoint";

  private static final int VERSION = 1;
  private static final int MAX_TEXT_BYTES = 512;

  private final String bootId;
  private final Map<String, Entry> entries;

  /**
   * Creates an empty checkpoint. {@code bootId} is the kernel's boot id, or empty if it is unknown.
   */
  public LogDirCheckpoint(String bootId) {
    this(bootId, new LinkedHashMap<>());
  }

  private LogDirCheckpoint(String bootId, Map<String, Entry> entries) {
    this.bootId = bootId;
    this.entries = entries;
  }

  /** A view of the same entries with another boot id. */
  LogDirCheckpoint withBootId(String other) {
    return new LogDirCheckpoint(other, entries);
  }

  /** An unordered copy, in which each thread may change the entries of its own partitions. */
  LogDirCheckpoint concurrentCopy() {
    return new LogDirCheckpoint(bootId, new ConcurrentHashMap<>(entries));
  }

  /**
   * The checkpoint of one partition.
   *
   * @param recoveryPoint every offset below it was synced
   * @param summary lets the log be opened without reading its files, if they are unchanged
   * @param verifiedOffset the offset below which the log was found to match another replica; lower
   *     than the log start offset if the log's first segments are lost
   * @param differenceOffset where the log differs from another replica, or {@link Long#MAX_VALUE}
   */
  public record Entry(
      LogId id,
      long recoveryPoint,
      long logStartOffset,
      long highWatermark,
      @Nullable LogSummary summary,
      long verifiedOffset,
      long differenceOffset) {
    /** An entry for a log that has not been compared with another replica. */
    public Entry(
        LogId id,
        long recoveryPoint,
        long logStartOffset,
        long highWatermark,
        @Nullable LogSummary summary) {
      this(
          id,
          recoveryPoint,
          logStartOffset,
          highWatermark,
          summary,
          logStartOffset,
          Long.MAX_VALUE);
    }

    /** An entry without a summary, so that the log is loaded from its files. */
    public Entry(LogId id, long recoveryPoint, long logStartOffset, long highWatermark) {
      this(id, recoveryPoint, logStartOffset, highWatermark, null);
    }

    /**
     * The current state of a replica. Without {@code summary}, the log is loaded from its files.
     */
    public static Entry of(HostedReplica replica, @Nullable LogSummary summary) {
      PartitionLog log = replica.log();
      return new Entry(
          log.id(),
          log.syncs().recoveryPoint(),
          log.logStartOffset(),
          replica.highWatermark(),
          summary,
          replica.marks().verifiedOffset(),
          replica.marks().differenceOffset());
    }

    /** A copy that makes the log load from its files. */
    public Entry withoutSummary() {
      return new Entry(
          id, recoveryPoint, logStartOffset, highWatermark, null, verifiedOffset, differenceOffset);
    }

    /** The entry for a copy of the log, which has not been compared with any replica. */
    public Entry unverified() {
      // A verified offset below the log start offset would mean that the first segments are
      // missing.
      long offset = Math.min(verifiedOffset, logStartOffset);
      return new Entry(
          id, recoveryPoint, logStartOffset, highWatermark, summary, offset, differenceOffset);
    }

    /** The entry that is valid during and after a truncation. */
    Entry limitedTo(CheckpointLimit limit) {
      long endOffset = limit.endOffset();
      long startOffset = Math.min(logStartOffset, limit.startOffset());
      return new Entry(
          id,
          Math.min(recoveryPoint, endOffset),
          startOffset,
          Math.min(highWatermark, endOffset),
          null,
          // A verified offset below the log start offset would mean that segments were lost.
          Math.min(verifiedOffset, Math.max(startOffset, endOffset)),
          differenceOffset < endOffset ? differenceOffset : Long.MAX_VALUE);
    }

    private Entry withComparison(long verified, long difference) {
      return new Entry(
          id, recoveryPoint, logStartOffset, highWatermark, summary, verified, difference);
    }
  }

  String bootId() {
    return bootId;
  }

  /**
   * Returns an empty checkpoint if there is no file. Throws {@link CorruptLogException} if it is
   * damaged.
   */
  public static LogDirCheckpoint read(Directory dir) throws IOException {
    if (!dir.exists(FILE)) {
      return new LogDirCheckpoint("");
    }
    ByteBuffer file = ByteBuffer.wrap(dir.readAll(FILE));
    try {
      if (file.getInt() != VERSION) {
        throw new IllegalArgumentException("unsupported version");
      }
      int end = file.limit() - Integer.BYTES;
      if (file.getInt(end) != crc(file, end)) {
        throw new IllegalArgumentException("its checksum does not match");
      }
      return parse(file.limit(end));
    } catch (IndexOutOfBoundsException | BufferUnderflowException e) {
      throw new CorruptLogException(
          "%s/%s is damaged: it is truncated".formatted(dir.path(), FILE));
    } catch (IllegalArgumentException e) {
      throw new CorruptLogException(
          "%s/%s is damaged: %s".formatted(dir.path(), FILE, e.getMessage()));
    }
  }

  private static LogDirCheckpoint parse(ByteBuffer file) {
    LogDirCheckpoint checkpoint = new LogDirCheckpoint(text(file));
    int count = file.getInt();
    String topic = "";
    for (int i = 0; i < count; i++) {
      String next = text(file);
      topic = next.equals(topic) ? topic : next; // one string for all partitions of a topic
      LogId id = new LogId(topic, file.getInt(), new Uuid(file.getLong(), file.getLong()));
      long recoveryPoint = file.getLong();
      long logStartOffset = file.getLong();
      long highWatermark = file.getLong();
      LogSummary summary = file.get() == 0 ? null : LogSummary.read(file);
      checkpoint.put(new Entry(id, recoveryPoint, logStartOffset, highWatermark, summary));
    }
    if (file.hasRemaining()) {
      checkpoint.entries.replaceAll(
          (name, entry) -> entry.withComparison(file.getLong(), file.getLong()));
    }
    return checkpoint;
  }

  private static String text(ByteBuffer file) {
    byte[] bytes = new byte[file.getShort()];
    file.get(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  private static int crc(ByteBuffer file, int end) {
    CRC32C crc = new CRC32C();
    crc.update(file.duplicate().limit(end).position(0));
    return (int) crc.getValue();
  }

  /** Replaces the file atomically and durably. Blocks. */
  void write(Directory dir) throws IOException {
    int bytes = 2 * MAX_TEXT_BYTES;
    List<Entry> all = List.copyOf(entries.values());
    for (Entry entry : all) {
      LogSummary summary = entry.summary();
      bytes += MAX_TEXT_BYTES + (summary == null ? 0 : summary.sizeInBytes());
    }
    ByteBuffer file = ByteBuffer.allocate(bytes).putInt(VERSION);
    putText(file, bootId);
    file.putInt(all.size());
    all.forEach(entry -> write(entry, file));
    all.forEach(entry -> file.putLong(entry.verifiedOffset()).putLong(entry.differenceOffset()));
    file.putInt(crc(file, file.position()));
    byte[] content = new byte[file.flip().remaining()];
    file.get(content);
    dir.writeAtomically(FILE, content);
  }

  private static void write(Entry entry, ByteBuffer file) {
    putText(file, entry.id().topic());
    file.putInt(entry.id().partition());
    Uuid topicId = entry.id().topicId();
    file.putLong(topicId.getMostSignificantBits()).putLong(topicId.getLeastSignificantBits());
    file.putLong(entry.recoveryPoint());
    file.putLong(entry.logStartOffset());
    file.putLong(entry.highWatermark());
    LogSummary summary = entry.summary();
    file.put((byte) (summary == null ? 0 : 1));
    if (summary != null) {
      summary.write(file);
    }
  }

  private static void putText(ByteBuffer file, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    file.putShort((short) bytes.length).put(bytes);
  }

  public void put(Entry entry) {
    entries.put(entry.id().dirName(), entry);
  }

  /** Removes a partition's entry, unless it belongs to another topic id. */
  void remove(LogId id) {
    if (of(id) != null) {
      entries.remove(id.dirName());
    }
  }

  /** The entry of this partition and topic id, or null. */
  @Nullable Entry of(LogId id) {
    Entry entry = entries.get(id.dirName());
    return entry != null && entry.id().topicId().equals(id.topicId()) ? entry : null;
  }

  /** Whether there is an entry for a partition directory of this name. */
  public boolean hasPartitionDir(String name) {
    return entries.containsKey(name);
  }

  void keepOnly(Predicate<LogId> needed) {
    entries.values().removeIf(entry -> !needed.test(entry.id()));
  }

  /** The entries, in insertion order. */
  public Iterable<Entry> all() {
    return entries.values();
  }
}
