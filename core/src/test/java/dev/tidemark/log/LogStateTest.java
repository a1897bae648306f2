package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.file.ReadOnlyDirectory;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The transitions' assertions, on a log with the offsets 0 to 3 in two segments. */
class LogStateTest {
  private final LogFixture fixture = new LogFixture();
  private PartitionLog log;
  private LogState state;

  @BeforeEach
  void writeTwoSegments() throws Exception {
    log = fixture.open();
    fixture.append(log, 1, "a", "b");
    log.rolls().roll();
    fixture.append(log, 1, "c", "d");
    state = log.state();
  }

  @Test
  void anOpenLogIsNotLoadedAgain() {
    assertRejected(state, () -> state.loadSegment(segmentAt(4)));
    assertRejected(state, () -> state.loadEndOffset(3));
    assertRejected(state, () -> state.loadStartOffset(1));
    assertRejected(state, state::transitionToRecovered);
  }

  @Test
  void recoveryDoesNotOpenALogWhoseOffsetsContradictEachOther() {
    LogState loading = new LogState(LogFixture.ID, fixture.dir(), fixture.settings, fixture.clock);
    assertRejected(loading, loading::transitionToRecovered); // no segment
    loading.loadSegment(segmentAt(5));
    assertRejected(loading, loading::transitionToRecovered); // ends below its segment
    loading.loadEndOffset(5);
    loading.loadStartOffset(6);
    assertRejected(loading, loading::transitionToRecovered);

    loading.loadStartOffset(5);
    loading.transitionToRecovered();
    assertThat(loading.restoredEndOffset()).isEqualTo(5);
  }

  @Test
  void anAppendOrRollDoesNotOverlapTheLog() {
    assertRejected(state, () -> appendAt(state, 3));
    assertRejected(state, () -> state.completeRoll(segmentAt(3), () -> {}));
  }

  @Test
  void aTruncationEndsInsideTheActiveSegment() {
    assertRejected(state, () -> state.truncateTo(5));
    assertRejected(state, () -> state.truncateTo(1));
    assertRejected(state, () -> state.restartAt(0));
  }

  @Test
  void theStartOffsetPassesTheEndOffsetOnlyInAnEmptyLog() throws IOException {
    assertRejected(state, () -> state.incrementStartOffset(5));
    assertRejected(state, () -> state.startInsideFirstBatch(5));

    log.truncation().truncateFullyAndStartAt(4);
    state.startInsideFirstBatch(5);
    assertThat(log.logStartOffset()).isEqualTo(5);
  }

  @Test
  void retentionAndCompactionLeaveTheActiveSegment() throws IOException {
    assertRejected(state, () -> state.replaceSegments(0, 2, segmentAt(0)));
    assertRejected(state, () -> state.replaceSegments(0, 1, segmentAt(1)));

    assertThat(state.dropFirstSegment().baseOffset()).isZero();
    assertThat(log.logStartOffset()).isEqualTo(2);
    assertRejected(state, state::dropFirstSegment);
  }

  @Test
  void aViewCanOnlyBeRewound() {
    LogState view = state.viewIn(new ReadOnlyDirectory(state.dir));
    assertRejected(view, () -> appendAt(view, 4));
    assertRejected(view, () -> view.completeRoll(segmentAt(4), () -> {}));
    assertRejected(view, () -> view.addEmptySegment(4));
    assertRejected(view, () -> view.truncateTo(2));
    assertRejected(view, () -> view.incrementStartOffset(2));
    assertRejected(view, () -> view.replaceEpochs(new LeaderEpochs()));
    assertRejected(view, view::dropFirstSegment);
    assertRejected(view, view::dropLastSegment);
    assertRejected(state, () -> state.rewindView(0));

    view.rewindView(0);
    assertThat(view.logEndOffset()).isZero();
    assertThat(log.logEndOffset()).isEqualTo(4);
  }

  @Test
  void aRejectedTransitionFailsTheLogAndNamesItsOffsets() {
    assertThatIllegalStateException()
        .isThrownBy(() -> log.retention().advanceLogStartOffset(9, 9))
        .withMessageEndingWith(
            "cannot start at 9: phase OPEN, log start offset 0, log end offset 4, 2 segments");
    assertThat(log.status().hasFailedUnexpectedly()).isTrue();
  }

  private Segment segmentAt(long baseOffset) {
    return new Segment(state.dir, baseOffset, 0, 0);
  }

  private void appendAt(LogState target, long baseOffset) throws IOException {
    ByteBuffer batch = fixture.replicated(baseOffset, 1, "x");
    BatchHeader header = new BatchHeader();
    header.wrap(batch, 0);
    target.onAppended(header, batch);
  }

  private static void assertRejected(LogState target, ThrowingCallable transition) {
    List<Object> before = describe(target);
    assertThatIllegalStateException().isThrownBy(transition).withMessageContaining(" cannot ");
    assertThat(describe(target)).isEqualTo(before);
  }

  private static List<Object> describe(LogState target) {
    return List.of(
        target.logStartOffset(),
        target.logEndOffset(),
        target.truncations(),
        target.segments.count(),
        target.segments.removals(),
        target.hasUnfinishedRoll(),
        target.isDeletingSegments());
  }
}
