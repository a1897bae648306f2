package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.ReplicaManifest.Copied;
import dev.tidemark.replica.ReplicaMarks;
import dev.tidemark.virtual.FakeShard;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A copy waits until its manifest says that it is one, and for no other edit. */
class StoredCopyTest {
  private final LogFixture fixture = new LogFixture();
  private final FakeShard shard = new FakeShard(fixture.clock, 1);
  private PartitionLog log;
  private ReplicaMarks marks;

  @BeforeEach
  void storeACopy() throws IOException {
    log = fixture.open();
    log.files().useBackground(shard);
    marks = new ReplicaMarks(log);
    log.manifest().apply(new LogEdit.SetCopied(new Copied(5, 1)));
    assertThat(marks.awaitsStoredCopy()).isTrue();
    shard.runAll();
  }

  @Test
  void anotherEditDoesNotHoldItBackEvenIfItsWriteFails() {
    log.manifest().apply(new LogEdit.Evict(3, 0));
    assertThat(marks.awaitsStoredCopy()).isFalse();

    fixture.disk.faults().failUnder("");
    log.files().saveManifest();
    shard.runAll();

    assertThat(log.manifest().isCommitted()).isFalse();
    assertThat(marks.awaitsStoredCopy()).isFalse();
  }

  @Test
  void aLongerCopyWaitsAgain() {
    log.manifest().apply(new LogEdit.SetCopied(new Copied(9, 1)));
    assertThat(marks.awaitsStoredCopy()).isTrue();

    shard.runAll();

    assertThat(marks.awaitsStoredCopy()).isFalse();
  }

  @Test
  void aRestartFindsItStored() throws IOException {
    ReplicaMarks reopened = new ReplicaMarks(fixture.openAfterKill(0));

    assertThat(reopened.copied()).isEqualTo(new Copied(5, 1));
    assertThat(reopened.awaitsStoredCopy()).isFalse();
  }
}
