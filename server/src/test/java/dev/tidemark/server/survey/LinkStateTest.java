package dev.tidemark.server.survey;

import static dev.tidemark.server.survey.MirrorReports.LINK;
import static dev.tidemark.server.survey.MirrorReports.copying;
import static dev.tidemark.server.survey.MirrorReports.failing;
import static dev.tidemark.server.survey.MirrorReports.leader;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorProblem;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.protocol.TopicLink;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A link with the mirrors a and b, and a promoted topic, as {@link LagTrend} follows it. */
class LinkStateTest {
  private static final ReplicaStatus IDLE = leader("b", 0, copying(0, 500));

  private final LagTrend trend = new LagTrend();
  private long rate = Long.MAX_VALUE;

  private static LinkState.Topic topic(String name, TopicLink.State state) {
    return new LinkState.Topic(name, 1, new TopicLink(LINK, state, List.of(), 0));
  }

  private LinkState sample(long atMs, ReplicaStatus... leaders) {
    return trend.add(
        LinkState.of(
            new LinkConfig(LINK, "source", ".*", "", rate, 5_000, 1_000),
            List.of(
                topic("a", TopicLink.State.MIRROR),
                topic("b", TopicLink.State.MIRROR),
                topic("promoted", TopicLink.State.WRITABLE)),
            Stream.of(leaders).collect(toMap(ReplicaStatus::topicPartition, one -> one)),
            new SyncStatus(LINK, List.of(), -1)),
        atMs);
  }

  private static ReplicaStatus behind(long lag) {
    return leader("a", 1_000 - lag, copying(1_000, -1));
  }

  @Test
  void thePredictionStartsAtThePeakOfTheLag() {
    assertThat(sample(0, behind(100), IDLE).catchUpSeconds()).isNull();
    assertThat(sample(10_000, behind(800), IDLE).catchUpSeconds()).isNull();

    assertThat(sample(12_000, behind(600), IDLE).progress())
        .isEqualTo("40.0 % copied, 600 offsets behind; it catches up in about 6 s");
  }

  @Test
  void thePredictionForgetsTheRateOfMoreThanAMinuteAgo() {
    sample(0, behind(1_000), IDLE);
    sample(30_000, behind(200), IDLE);

    assertThat(sample(70_000, behind(100), IDLE).catchUpSeconds()).isEqualTo(40);
    assertThat(sample(131_000, behind(100), IDLE).progress()).endsWith("is not shrinking");
  }

  @Test
  void aMirrorThatLosesItsLeaderIsNoProgress() {
    sample(0, behind(100), leader("b", 0, copying(900, -1)));

    LinkState state = sample(2_000, behind(100));

    assertThat(state.catchUpSeconds()).isNull();
    assertThat(state.partitions())
        .extracting(LinkState.Partition::state)
        .containsExactly("copying", "no-leader", "writable");
    assertThat(state.progress()).isEqualTo("b-0 is not copying (no-leader)");
  }

  @Test
  void aStoppedOrPausedLinkHasNoPrediction() {
    sample(0, behind(900), IDLE);
    var diverged = leader("b", 0, failing(MirrorProblem.Kind.DIVERGED, 0, 500));
    assertThat(sample(2_000, behind(800), diverged).catchUpSeconds()).isNull();

    sample(4_000, behind(700), IDLE);
    rate = 0;
    assertThat(sample(6_000, behind(600), IDLE).catchUpSeconds()).isNull();
  }

  @Test
  void aLinkHasCaughtUpOnceEveryMirrorIsUnderThreeSecondsBehind() {
    assertThat(sample(0, leader("a", 5, copying(9, 3_000)), IDLE).caughtUp()).isFalse();
    assertThat(sample(1, leader("a", 5, copying(9, 2_999)), IDLE).caughtUp()).isTrue();
  }
}
