package dev.tidemark.log;

import static dev.tidemark.log.DigestScan.mix;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Sums the hashes of the records in a range that compaction must keep: each key's last record below
 * the horizon, unless it is a tombstone or aborted, and the start of each transaction that is open
 * at the horizon. All replicas compute the same sums, however far their compaction has progressed.
 */
final class LiveRecords {
  private static final int MIN_SLOTS = 64;

  /** 48 KiB, for about 1,500 keys: less than the buffer that a scan reads with. */
  private static final int SMALL_SLOTS = 1 << 11;

  /** 12 MiB, for about 390,000 keys. */
  private static final int MAX_SLOTS = 1 << 19;

  /**
   * The number of longs in a slot: the key's hash (never 0), the record's offset, and the record's
   * hash (0 if the record is not live).
   */
  private static final int SLOT = 3;

  private final DigestQuery query;
  private final int maxSlots;
  private final long[] keyless;
  private final Map<Long, Long> openTransactions = new TreeMap<>();
  private final CRC32C castagnoli = new CRC32C();
  private final CRC32 ieee = new CRC32();
  private long[] table = new long[MIN_SLOTS * SLOT];
  private int keys;
  private boolean isFull;

  LiveRecords(DigestQuery query, boolean isLarge) {
    this.query = query;
    this.maxSlots = isLarge ? MAX_SLOTS : SMALL_SLOTS;
    this.keyless = new long[query.parts()];
  }

  /** Whether a key was dropped because the table is full. */
  boolean isFull() {
    return isFull;
  }

  /** Call in offset order, with the entire batch in {@code buffer}. */
  void add(BatchHeader batch, ByteBuffer buffer, boolean isAborted) {
    if (batch.isControl()) {
      openTransactions.remove(batch.producerId());
    } else if (!isAborted && batch.recordCount() > 0) {
      int epoch = batch.leaderEpoch();
      if (batch.isTransactional() && batch.lastOffset() < query.endOffset()) {
        openTransactions.putIfAbsent(batch.producerId(), batch.lastOffset());
      }
      BatchRecords.forEachRecord(
          buffer,
          batch.position(),
          (offset, timestampMs, key, value, headers) ->
              add(
                  offset,
                  epoch,
                  key,
                  value == null ? null : contentHash(timestampMs, value, headers)));
    }
  }

  /** {@code contentHash} is null for a tombstone. */
  private void add(long offset, int epoch, @Nullable ByteBuffer key, @Nullable Long contentHash) {
    if (offset < query.startOffset()) {
      return;
    }
    long keyHash = key == null ? 0 : hash(key);
    long sliceMask = (1L << query.keyBits()) - 1;
    if (((keyHash >>> Integer.SIZE) & sliceMask) != query.keySlice()) {
      return;
    }
    boolean isLive = contentHash != null && offset < query.endOffset();
    long recordHash =
        isLive ? mix(mix(mix(offset, epoch), keyHash), requireNonNull(contentHash)) : 0;
    if (key != null) {
      put(keyHash, offset, recordHash);
    } else if (isLive && query.kind() == DigestQuery.Kind.LIVE_AND_KEYLESS_RECORDS) {
      keyless[query.partOf(offset)] += recordHash;
    }
  }

  private long contentHash(long timestampMs, ByteBuffer content, Header[] headers) {
    long hash = mix(hash(content), timestampMs);
    for (Header header : headers) {
      byte[] value = header.value();
      hash =
          mix(
              mix(hash, hash(UTF_8.encode(header.key()))),
              value == null ? 0 : hash(ByteBuffer.wrap(value)));
    }
    return hash;
  }

  private long hash(ByteBuffer bytes) {
    castagnoli.reset();
    castagnoli.update(bytes.duplicate());
    ieee.reset();
    ieee.update(bytes.duplicate());
    long hash = mix(castagnoli.getValue() << Integer.SIZE | ieee.getValue(), bytes.remaining());
    return hash == 0 ? 1 : hash;
  }

  private void put(long keyHash, long offset, long recordHash) {
    int at = find(keyHash);
    if (table[at] == 0) {
      if (recordHash == 0 || !ensureCapacity()) {
        return;
      }
      keys++;
      at = find(keyHash);
    }
    table[at] = keyHash;
    table[at + 1] = offset;
    table[at + 2] = recordHash;
  }

  /** The position of the key's slot, or of the free slot for it. */
  private int find(long keyHash) {
    int mask = table.length / SLOT - 1;
    int slot = (int) keyHash & mask;
    while (table[slot * SLOT] != 0 && table[slot * SLOT] != keyHash) {
      slot = (slot + 1) & mask;
    }
    return slot * SLOT;
  }

  private boolean ensureCapacity() {
    int slots = table.length / SLOT;
    if (keys < slots / 4 * 3) {
      return true;
    }
    if (slots == maxSlots) {
      isFull = true;
      return false;
    }
    long[] old = table;
    table = new long[old.length * 2];
    for (int at = 0; at < old.length; at += SLOT) {
      if (old[at] != 0) {
        System.arraycopy(old, at, table, find(old[at]), SLOT);
      }
    }
    return true;
  }

  void addTo(long[] sums) {
    for (int at = 0; at < table.length; at += SLOT) {
      if (table[at + 2] != 0) {
        sums[query.partOf(table[at + 1])] += table[at + 2];
      }
    }
    for (int part = 0; part < sums.length; part++) {
      sums[part] += keyless[part];
    }
    openTransactions.forEach(
        (producerId, offset) -> sums[query.partOf(offset)] += mix(offset, producerId));
  }
}
