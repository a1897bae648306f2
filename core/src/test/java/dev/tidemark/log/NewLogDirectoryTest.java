package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.NewLogDirectory;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A log that is used before its directory is created. */
class NewLogDirectoryTest {
  private final LogFixture fixture = new LogFixture();
  private final NewLogDirectory directory =
      new NewLogDirectory(LogFixture.ID, fixture.dir(), () -> {});

  /** A new follower does this when its leader's log starts above 0. */
  @Test
  void aLogThatRestartsAtAHigherOffsetKeepsItsRecordsThroughAKill() throws Exception {
    PartitionLog log =
        PartitionLog.empty(LogFixture.ID, directory, fixture.settings, fixture.clock);
    log.truncation().truncateFullyAndStartAt(100);
    directory.create();
    log.appendReplicated(fixture.replicated(100, 1, "a"));
    log.syncs().flushAndWait();

    assertThat(fixture.openAfterKill(0).logEndOffset()).isEqualTo(101);
  }

  @Test
  void theCreationDoesNotChangeWhichFilesExist() throws Exception {
    NewLogDirectory untouched = new NewLogDirectory(LogFixture.ID, fixture.dir(), () -> {});
    List<String> created = directory.list();

    assertThat(created).isNotEmpty();
    for (String name : created) {
      assertThat(untouched.exists(name)).as(name).isTrue();
    }
    assertThat(untouched.exists(FileNames.EPOCHS)).isFalse();
    assertThat(untouched.isCreated()).isFalse();
  }
}
