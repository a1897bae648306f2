package dev.tidemark.log;

import static dev.tidemark.log.JournalFixture.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.journal.JournalReplay;
import dev.tidemark.virtual.DiskFaults;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** The journal's entries say nothing about a later directory with their partition's name. */
class JournalAndNewDirectoriesTest {
  private static final int JOURNAL_BYTES = 4 << 20;

  @Test
  void aCopyOfATruncatedLogIsNotTakenForShort() throws Exception {
    JournalFixture node = new JournalFixture(JOURNAL_BYTES);
    PartitionLog log = node.openAndWarm(0);
    node.write(log, "truncated");
    log.truncation().truncateTo(2);
    log.close(false);

    // A move to another log directory and back leaves a copy that has never used the journal.
    node.data().rename(id(0).dirName(), "source");
    try (PartitionLog copy = openWithoutJournal(node, id(0))) {
      JournalReplay.onCopied(node.data().directory("source"), copy.dir());
      copy.append(Batches.plain(node.shard.clock().wallMs(), "a", "b"), 0, AppendOrigin.CLIENT);
    }
    node.disk.processKill();
    node.start();

    assertThat(node.expectedEnd(0)).isLessThanOrEqualTo(node.open(0).logEndOffset());
  }

  @Test
  void theJournalIsUsableAgainOnceTheTopicOfAnUnrestoredLogIsRecreated() throws Exception {
    JournalFixture node = new JournalFixture(JOURNAL_BYTES);
    node.write(node.openAndWarm(0), "first");
    node.write(node.openAndWarm(1), "second");
    node.disk.powerLoss(1);
    node.disk.faults().failNext(DiskFaults.Change.WRITE, 0);
    node.start();

    node.data().delete(id(0).dirName());
    openWithoutJournal(node, new LogId(id(0).topic(), 0, new Uuid(7, 8))).close();
    PartitionLog log = node.openAndWarm(1);
    node.shard.advance(5_000);
    node.write(log, "creates the journal");
    node.write(log, "journaled");

    assertThat(log.syncs().syncedEndOffset()).isLessThan(log.syncs().durableEndOffset());
  }

  private static PartitionLog openWithoutJournal(JournalFixture node, LogId id) throws Exception {
    Directory dir = node.data().directory(id.dirName());
    return PartitionLog.open(id, dir, node.config, LogOpenOptions.unknown(), node.shard.clock());
  }
}
