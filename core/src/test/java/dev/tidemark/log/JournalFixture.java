package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;

/** A log directory with a journal and logs that sync, which remembers what was acknowledged. */
final class JournalFixture implements Journal.Port {
  static final String FILE = "tidemark-journal.0";
  static final String FLUSHES = "flush";
  private static final Uuid DIRECTORY_ID = new Uuid(1, 1);

  final VirtualDisk disk = new VirtualDisk(1);
  final FakeShard shard = new FakeShard();
  final List<Directory> otherLogDirs = new ArrayList<>();
  final List<LogDirectory> others = new ArrayList<>();
  final List<PartitionLog> logs = new ArrayList<>();
  final Map<LogId, Long> acknowledged = new HashMap<>();
  LogConfig config = LogConfig.defaults().withFlushMessages(1);
  LogDirectory logDir;
  private final long journalBytes;
  private Journal journal;

  JournalFixture(long journalBytes) throws IOException {
    this.journalBytes = journalBytes;
    data().create();
    disk.root().sync();
    new LogDirIdentity("cluster", 1, DIRECTORY_ID, LogDirIdentity.FORMAT, false).write(data());
    start();
  }

  Directory data() {
    return disk.root().directory("data");
  }

  static LogId id(int partition) {
    return new LogId("orders", partition, new Uuid(5, 6));
  }

  /** Replays the journal, as a broker does before it opens any log. */
  void start() throws IOException {
    logs.clear();
    shard.reseed();
    logDir = LogDirectory.load(data(), DIRECTORY_ID, "");
    others.clear();
    for (Directory other : otherLogDirs) {
      others.add(LogDirectory.load(other, new Uuid(7, others.size()), ""));
    }
    logDir.replayJournal(others, shard.clock());
    journal = new Journal(shard, data(), shard, this);
  }

  void restartAfterPowerLoss(long seed) throws IOException {
    logs.clear();
    disk.powerLoss(seed);
    start();
  }

  PartitionLog open(int partition) throws IOException {
    return open(partition, LogOpenOptions.unknown());
  }

  PartitionLog open(int partition, LogOpenOptions options) throws IOException {
    Directory dir = data().directory(id(partition).dirName());
    PartitionLog log = PartitionLog.open(id(partition), dir, config, options, shard.clock());
    data().sync();
    journal.attach(log);
    logs.add(log);
    return log;
  }

  /** Opens a log that uses the journal, and has two records that are synced in its segment. */
  PartitionLog openAndWarm(int partition) throws Exception {
    PartitionLog log = open(partition);
    write(log, "starts the mark");
    write(log, "creates the journal");
    flush(log);
    shard.runAll();
    return log;
  }

  void write(PartitionLog log, String value) throws Exception {
    append(log, value);
    shard.runAll();
  }

  void append(PartitionLog log, String value) throws Exception {
    append(log, Batches.plain(shard.clock().wallMs(), value));
  }

  void append(PartitionLog log, ByteBuffer batch) throws Exception {
    log.append(batch, 0, AppendOrigin.CLIENT);
    boolean isJournaling =
        log.syncs()
            .syncInJournal(isDurable -> {
              if (isDurable) {
                acknowledge(log);
              } else {
                flush(log);
              }
            });
    if (!isJournaling) {
      flush(log);
    }
  }

  void flush(PartitionLog log) {
    if (log.isClosedOrFailed()) {
      return;
    }
    try {
      FlushTask task = log.syncs().flush();
      shard.run(FLUSHES, task, Reply.of(task::succeed, task::fail, () -> acknowledge(log)));
    } catch (IOException e) {
      assertThat(log.failure()).isNotNull();
    }
  }

  private void acknowledge(PartitionLog log) {
    acknowledged.put(log.id(), log.syncs().durableEndOffset());
  }

  static List<String> values(PartitionLog log) throws Exception {
    List<String> values = new ArrayList<>();
    for (StoredBatch batch : StoredBatch.read(log, log.logStartOffset(), 1 << 20)) {
      MemoryRecords.readableRecords(batch.bytes().duplicate())
          .records()
          .forEach(record -> values.add(Utils.utf8(record.value())));
    }
    return values;
  }

  boolean hasJournal() throws IOException {
    return LogDirIdentity.read(data()).orElseThrow().hasJournal();
  }

  long expectedEnd(int partition) {
    try {
      return ManifestFile.read(data().directory(id(partition).dirName())).expectedEndOffset();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void create(Reply<JournalWriter> reply) {
    shard.run(
        "checkpoint", () -> logDir.journal().writer(0, 1, journalBytes, shard.randomness()), reply);
  }

  @Override
  public boolean serves(PartitionLog log) {
    return logs.contains(log);
  }

  @Override
  public <T> void runWithFlushes(Background.Work<T> work, Reply<T> reply) {
    shard.run(FLUSHES, work, reply);
  }

  @Override
  public boolean isFlushing() {
    return logs.stream().anyMatch(log -> log.syncs().isFlushing());
  }
}
