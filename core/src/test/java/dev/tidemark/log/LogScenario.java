package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.producer.ProducerEntry;
import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A seeded history of a log, checked against a model in plain collections: the appended batches,
 * the synced offset and the broker's checkpoints.
 */
final class LogScenario {
  static final LogId ID = new LogId("t", 0, new Uuid(3, 4));
  private static final long START_MS = 1_700_000_000_000L;
  private static final int PRODUCERS = 4;

  /** Producers with a lower id write only transactions. */
  private static final int TRANSACTIONAL = 2;

  final VirtualDisk disk;
  final VirtualClock clock = new VirtualClock(START_MS);
  private final SeededRandomness random;
  private final LogConfig settings;
  PartitionLog log;

  /** Batches by base offset. */
  final TreeMap<Long, StoredBatch> model = new TreeMap<>();

  private final Map<Long, int[]> producers = new HashMap<>();
  long endOffset;
  long startOffset;
  long mustSurvive;
  long checkpoint;
  private int powerLossesAtOpening;
  private int epoch = 1;
  private @Nullable ByteBuffer pending;
  private @Nullable Long emptiedAt;
  private long highestEnd;

  /** The summary in the last checkpoint; null if a truncation invalidated it. */
  private @Nullable LogSummary known;

  int resumptions;

  LogScenario(long seed, VirtualDisk disk) throws IOException {
    this.disk = disk;
    this.random = new SeededRandomness(seed);
    this.settings =
        LogConfig.defaults()
            .withSegmentBytes(1500 + random.nextInt(3000))
            .withIndexIntervalBytes(random.nextInt(400))
            .withRetentionBytes(4000 + random.nextInt(8000))
            .withRetentionMs(-1);
    this.log = open(false);
  }

  Directory dir() {
    return disk.root().directory(ID.dirName());
  }

  PartitionLog open(boolean clean) throws IOException {
    LogOpenOptions opening = new LogOpenOptions(clean, checkpoint, startOffset);
    boolean isSameBoot = disk.powerLosses() == powerLossesAtOpening;
    PartitionLog opened =
        PartitionLog.open(
            ID, dir(), settings, isSameBoot ? opening.withAllWrites() : opening, clock);
    powerLossesAtOpening = disk.powerLosses();
    return opened;
  }

  void run(int steps) throws Exception {
    for (int i = 0; i < steps; i++) {
      step();
    }
  }

  private void step() throws Exception {
    clock.advanceMs(random.nextInt(50));
    int draw = random.nextInt(100);
    if (draw < 50) {
      append();
    } else if (draw < 60) {
      endTransaction();
    } else if (draw < 70) {
      flush();
    } else if (draw < 76) {
      truncate();
    } else if (draw < 80) {
      log.rolls().roll();
    } else if (draw < 85) {
      log.epochs().assignEpochStart(++epoch);
    } else if (draw < 89) {
      retain();
    } else if (draw < 93) {
      replicate();
    } else if (draw < 94) {
      truncateFully();
    } else if (draw < 95) {
      log.files().releaseIdleFiles();
      known = log.files().summary();
    } else {
      restart();
    }
  }

  private void append() throws Exception {
    ByteBuffer batch = nextBatch();
    pending = batch.duplicate();
    boolean transactional = StoredBatch.at(batch, 0).transactional();
    AppendOrigin origin = transactional ? AppendOrigin.COORDINATOR : AppendOrigin.CLIENT;
    AppendResult result = log.append(batch, epoch, origin);
    assertThat(result.baseOffset()).isEqualTo(endOffset);
    commit(batch);
    assertThat(result.lastOffset()).isEqualTo(endOffset - 1);
  }

  private void commit(ByteBuffer batches) {
    for (StoredBatch batch : StoredBatch.allIn(batches)) {
      model.put(batch.baseOffset(), batch);
      endOffset = batch.lastOffset() + 1;
    }
    highestEnd = Math.max(highestEnd, endOffset);
    pending = null;
    assertThat(log.logEndOffset()).isEqualTo(endOffset);
  }

  private ByteBuffer nextBatch() {
    String[] values = new String[1 + random.nextInt(4)];
    for (int i = 0; i < values.length; i++) {
      values[i] = "v".repeat(random.nextInt(120)) + random.nextInt(1000);
    }
    long producerId = random.nextInt(PRODUCERS + 1) - 1L;
    if (producerId < 0) {
      return Batches.plain(clock.wallMs(), values);
    }
    int[] next = producers.computeIfAbsent(producerId, id -> new int[] {0, 0});
    ByteBuffer batch =
        producerId < TRANSACTIONAL
            ? Batches.transactional(producerId, next[0], next[1], clock.wallMs(), values)
            : Batches.of(producerId, next[0], next[1], clock.wallMs(), values);
    next[1] += values.length;
    return batch;
  }

  private void endTransaction() throws Exception {
    long producerId = random.nextInt(TRANSACTIONAL);
    boolean commit = random.nextInt(2) == 0;
    int[] next = producers.get(producerId);
    if (next != null) {
      ByteBuffer marker = Batches.marker(producerId, next[0], commit, 1, clock.wallMs());
      pending = marker.duplicate();
      log.append(marker, epoch, AppendOrigin.COORDINATOR);
      commit(marker);
    }
  }

  private void replicate() throws Exception {
    ByteBuffer both = ByteBuffer.allocateDirect(4096);
    long offset = endOffset;
    epoch++;
    for (int i = 0; i < 1 + random.nextInt(3); i++) {
      ByteBuffer batch = nextBatch();
      batch.putLong(0, offset).putInt(12, epoch);
      offset = StoredBatch.at(batch, 0).lastOffset() + 1;
      both.put(batch);
    }
    pending = both.flip().duplicate();
    log.appendReplicated(both);
    commit(both);
  }

  private void flush() throws Exception {
    log.syncs().flushAndWait();
    assertThat(log.syncs().syncedEndOffset()).isEqualTo(endOffset);
    mustSurvive = endOffset;
    checkpoint = log.syncs().recoveryPoint();
    known = log.files().summary();
  }

  private void truncate() throws Exception {
    long low = Math.max(startOffset, endOffset - 30);
    long offset = low + random.nextInt((int) (endOffset - low) + 1);
    StoredBatch cut = model.floorEntry(offset) == null ? null : model.floorEntry(offset).getValue();
    long end = cut != null && cut.lastOffset() >= offset ? cut.baseOffset() : offset;
    boolean empties = end < startOffset; // the log start offset never falls
    mustSurvive = empties ? 0 : Math.min(mustSurvive, end);
    emptiedAt = empties ? startOffset : null;
    known = null;
    log.truncation().truncateTo(offset);
    emptiedAt = null;
    endOffset = Math.max(end, startOffset);
    assertThat(log.logEndOffset()).isEqualTo(endOffset);
    assertThat(log.logStartOffset()).isEqualTo(startOffset);
    model.tailMap(empties ? 0 : end, true).clear();
    checkpoint = Math.min(checkpoint, log.syncs().recoveryPoint());
    epoch++;
    resetSequences();
  }

  /** After a truncation, producers continue from their last remaining batch. */
  private void resetSequences() {
    for (Map.Entry<Long, int[]> producer : producers.entrySet()) {
      ProducerEntry entry = log.producers().entry(producer.getKey());
      producer.getValue()[1] = entry == null ? 0 : entry.lastSequence() + 1;
      if (entry == null) {
        producer.getValue()[0]++;
      }
    }
  }

  private void truncateFully() throws Exception {
    long offset = random.nextInt(2) == 0 ? log.logStartOffset() : endOffset + random.nextInt(50);
    mustSurvive = 0;
    emptiedAt = offset;
    known = null;
    log.truncation().truncateFullyAndStartAt(offset);
    emptiedAt = null;
    model.clear();
    endOffset = offset;
    startOffset = offset;
    checkpoint = Math.min(checkpoint, log.syncs().recoveryPoint());
    resetSequences();
  }

  private void retain() throws Exception {
    if (random.nextInt(2) == 0 && endOffset > startOffset) {
      long newStart = startOffset + random.nextInt((int) (endOffset - startOffset) + 1);
      log.retention().advanceLogStartOffset(newStart, endOffset);
      startOffset = Math.max(startOffset, newStart);
    }
    log.retention().deleteOldSegments(endOffset);
    startOffset = log.logStartOffset();
    Directory folder = dir();
    for (String name : log.files().takeFilesToDelete()) {
      folder.delete(name);
    }
  }

  private void restart() throws Exception {
    boolean clean = random.nextInt(2) == 0;
    boolean byFiles = random.nextInt(2) == 0;
    log.close(clean);
    LogSummary left = clean ? log.files().summary() : known;
    if (clean) {
      mustSurvive = endOffset;
      checkpoint = endOffset;
    }
    disk.processKill();
    if (byFiles || left == null || !left.matchesFiles(dir())) {
      log = open(clean);
    } else {
      log = PartitionLog.resume(ID, dir(), settings, left, clean, clock);
      resumptions++;
    }
    known = null;
    check();
    assertThat(log.logEndOffset()).isEqualTo(endOffset);
    resetSequences();
  }

  /** Opens the log after a power loss and compares it with the model. */
  void recoverAndCheck() throws Exception {
    log = open(false);
    check();
  }

  private void check() throws Exception {
    List<StoredBatch> found = StoredBatch.read(log, log.logStartOffset(), 1000);
    TreeMap<Long, StoredBatch> expected = new TreeMap<>(model);
    if (pending != null) {
      for (StoredBatch batch : StoredBatch.allIn(pending)) {
        expected.put(batch.baseOffset(), batch);
      }
    }
    assertThat(log.logEndOffset()).isGreaterThanOrEqualTo(Math.max(mustSurvive, startOffset));
    checkPrefix(found, expected);
    checkEpochs(found);
    checkProducers(found);
    checkTransactions(expected, found);
    assertThat(dir().list()).noneMatch(name -> name.endsWith(".tmp"));
  }

  private void checkPrefix(List<StoredBatch> found, Map<Long, StoredBatch> expected) {
    long next = -1;
    for (StoredBatch batch : found) {
      assertThat(batch).isEqualTo(expected.get(batch.baseOffset()));
      if (next >= 0) {
        assertThat(batch.baseOffset()).isEqualTo(next);
      }
      next = batch.lastOffset() + 1;
    }
    if (next >= 0) {
      assertThat(log.logEndOffset()).isEqualTo(next);
      assertThat(found.get(0).lastOffset()).isGreaterThanOrEqualTo(log.logStartOffset());
    } else if (emptiedAt == null) {
      assertThat(log.logEndOffset()).isEqualTo(log.logStartOffset());
    }
  }

  private void checkEpochs(List<StoredBatch> found) {
    for (StoredBatch batch : found) {
      assertThat(log.epochs().epochForOffset(Math.max(batch.baseOffset(), log.logStartOffset())))
          .as("epoch of %s in %s", batch, log.epochs().epochStarts())
          .isEqualTo(batch.epoch());
    }
    for (EpochStart start : log.epochs().epochStarts()) {
      assertThat(start.startOffset())
          .isBetween(log.logStartOffset(), Math.max(log.logStartOffset(), log.logEndOffset() - 1));
    }
  }

  private void checkProducers(List<StoredBatch> found) {
    Map<Long, StoredBatch> last = new TreeMap<>();
    for (StoredBatch batch : found) {
      if (batch.producerId() >= 0 && !batch.control()) {
        last.put(batch.producerId(), batch);
      }
    }
    List<String> expected = new ArrayList<>();
    List<String> actual = new ArrayList<>();
    for (StoredBatch batch : last.values()) {
      expected.add(batch.producerId() + "/" + batch.producerEpoch() + "/" + batch.lastSequence());
      ProducerEntry entry = log.producers().entry(batch.producerId());
      actual.add(
          entry == null
              ? "none"
              : entry.producerId() + "/" + entry.epoch() + "/" + entry.lastSequence());
    }
    assertThat(actual).isEqualTo(expected);
  }

  /**
   * Compares the log's open and aborted transactions with those derived from its batches. The log
   * may reflect all batches ever appended or, if a power loss destroyed the snapshot that covered
   * deleted segments, only the remaining ones. Both hide the same readable records.
   */
  private void checkTransactions(Map<Long, StoredBatch> all, List<StoredBatch> left)
      throws Exception {
    Transactions ever = new Transactions(all.values());
    Transactions still = new Transactions(left);
    Map<Long, Long> found = new TreeMap<>();
    for (AbortedTxn txn : log.abortedTransactions(log.logStartOffset(), log.logEndOffset())) {
      found.put(txn.lastOffset(), txn.firstOffset());
    }
    assertThat(ever.aborted.keySet()).containsAll(found.keySet());
    assertThat(found.keySet()).containsAll(still.aborted.keySet());
    for (Map.Entry<Long, Long> txn : found.entrySet()) {
      long first = ever.aborted.get(txn.getKey());
      // Any first offset below the log start offset is equivalent.
      long latest = still.aborted.getOrDefault(txn.getKey(), log.logStartOffset());
      assertThat(txn.getValue()).isBetween(first, Math.max(first, latest));
    }
    assertThat(log.lastStableOffset(log.logEndOffset()))
        .isBetween(ever.lastStableOffset(), still.lastStableOffset());
  }

  /** The transactions derived from a list of batches. */
  private final class Transactions {
    private final Map<Long, Long> open = new TreeMap<>();
    private final Map<Long, Long> aborted = new TreeMap<>();

    Transactions(Iterable<StoredBatch> batches) {
      for (StoredBatch batch : batches) {
        if (batch.baseOffset() < log.logEndOffset() && batch.control()) {
          end(batch);
        } else if (batch.baseOffset() < log.logEndOffset() && batch.transactional()) {
          open.putIfAbsent(batch.producerId(), batch.baseOffset());
        }
      }
    }

    private void end(StoredBatch marker) {
      Long first = open.remove(marker.producerId());
      if (first != null && marker.isAbort() && marker.lastOffset() >= log.logStartOffset()) {
        aborted.put(marker.lastOffset(), first);
      }
    }

    long lastStableOffset() {
      long first = open.values().stream().mapToLong(offset -> offset).min().orElse(Long.MAX_VALUE);
      return Math.max(log.logStartOffset(), Math.min(first, log.logEndOffset()));
    }
  }
}
