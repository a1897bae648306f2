package dev.tidemark.sim.check;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GroupHistoryTest {
  private final Violations violations = new Violations(() -> 0);
  private final GroupHistory history = new GroupHistory(violations);

  @Test
  void aLaterOffsetFetchMustReturnTheCommittedOffset() {
    history.onCommitSent(0, 10);
    history.committed("m1", 0, 10, history.known(0));
    history.onOffsetFetched("m2", 0, 10, history.known(0));
    assertThat(violations.all()).isEmpty();

    history.onOffsetFetched("m2", 0, 9, history.known(0));
    assertThat(violations.all()).singleElement().asString().contains("committed-offsets-stay");
  }

  @Test
  void anOffsetFetchMustNotReturnAnOffsetThatNobodySent() {
    history.onCommitSent(0, 10);
    history.onOffsetFetched("m2", 0, 11, history.known(0));
    assertThat(violations.all()).singleElement().asString().contains("nobody has committed");
  }

  @Test
  void aConcurrentCommitMayHaveALowerOffset() {
    long knownToTheSlowOne = history.known(0);
    history.committed("m1", 0, 10, history.known(0));
    history.committed("m2", 0, 5, knownToTheSlowOne);

    assertThat(violations.all()).isEmpty();
    assertThat(history.known(0)).isEqualTo(10);
  }

  @Test
  void aMemberThatKeepsReadingGetsTheNextRecord() {
    history.read("m1", 0, 7, 7);
    assertThat(violations.all()).isEmpty();

    history.read("m1", 0, 8, 9);
    assertThat(violations.all()).singleElement().asString().contains("nothing-skipped");
  }

  @Test
  void onlyAnAbandonedCommitMayTakeEffectAfterLaterOnes() {
    history.onNoResponse(0, 23);
    history.committed("m1", 0, 41, history.known(0));
    history.onOffsetFetched("watch", 0, 23, history.known(0));
    assertThat(violations.all()).isEmpty();
    history.onOffsetFetched("watch", 0, 22, history.known(0));
    assertThat(violations.all()).hasSize(1);
  }
}
