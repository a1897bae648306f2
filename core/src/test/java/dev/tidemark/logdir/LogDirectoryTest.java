package dev.tidemark.logdir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.log.TailCopy;
import dev.tidemark.log.common.LogId;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class LogDirectoryTest {
  /** Otherwise the empty log of a returning replica would look like one that has lost its files. */
  @Test
  void theCheckpointEntryOfARemovedPartitionDoesNotApplyToItsSuccessor() throws IOException {
    LogDirectory folder = LogDirectory.load(new VirtualDisk(1).root(), new Uuid(1, 1), "boot");
    LogId id = new LogId("tides", 2, new Uuid(2, 2));
    folder.remember(new LogDirCheckpoint.Entry(id, 151, 0, 151));

    folder.forget(id);

    assertThat(folder.reopenOptions(id).recoveryPoint()).isZero();
  }

  @Test
  void everySuffixFitsTheLongestTopicNameAndLostTailsKeepTheirTopic() throws IOException {
    Directory root = new VirtualDisk(1).root();
    LogDirectory folder = LogDirectory.load(root, new Uuid(1, 1), "boot");
    LogId id = new LogId("x".repeat(249), 12_345, new Uuid(2, 2));
    for (int round = 0; round < 2; round++) {
      createWithLostTails(folder, id);
      folder.renameForDeletion(id);
      createWithLostTails(folder, id);
      folder.renameAfterReassignment(id);
      createWithLostTails(folder, id);
      folder.setAside(id.dirName());
      createWithLostTails(folder, id);
      folder.setAsideDamaged(id);
    }
    root.directory(LogDirectory.futureName(id)).create();
    assertThat(root.list())
        .filteredOn(name -> name.startsWith("x"))
        .hasSize(9)
        .allMatch(name -> name.length() == 255 && PartitionDirectoryNames.isPartitionDir(name));

    assertThat(LogDirectory.load(root, new Uuid(1, 1), "boot").hasFutureLog(id)).isTrue();
    assertThat(LostTailDirectory.leftBehindIn(root))
        .hasSize(6)
        .allMatch(left -> left.topic().equals(id.topic()) && left.partition() == id.partition());
  }

  private static void createWithLostTails(LogDirectory folder, LogId id) throws IOException {
    Directory partition = folder.directory().directory(id.dirName());
    partition.create();
    partition.writeAtomically(TailCopy.LIST, new byte[0]);
    folder.added(id);
  }
}
