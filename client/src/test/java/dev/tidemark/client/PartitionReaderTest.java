package dev.tidemark.client;

import static dev.tidemark.client.FakeCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.client.FakeCluster.Step;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class PartitionReaderTest {
  private final FakeCluster cluster = new FakeCluster();
  private final FakePartition log = cluster.leader();
  private final Token first = log.commit("first");

  @AutoClose
  private final TidemarkClient client =
      cluster.connect("client.rack", "a", "tidemark.read.wait.ms", 5);

  @Test
  void aFollowerThatMeetsTheLevelServesIt() {
    cluster.holdFollower();
    log.commit("a");

    for (Consistency level : List.of(Consistency.eventual(), Consistency.session(first))) {
      ReadResult result = read(level);
      assertThat(FakeCluster.values(result)).containsExactly("first");
      assertThat(result.redirected()).isFalse();
      assertThat(result.staleness()).isEmpty();
    }
    assertThat(cluster.takeSteps()).doesNotContain(Step.LIST_OFFSETS);
  }

  @Test
  void aFollowerThatLacksTheTokenIsSkippedForTheLeaderAlsoByTheNextRead() {
    cluster.holdFollower();
    Token token = log.commit("a");

    for (Consistency level : List.of(Consistency.session(token), Consistency.eventual())) {
      ReadResult result = read(level);
      assertThat(FakeCluster.values(result)).containsExactly("first", "a");
      assertThat(result.redirected()).isTrue();
    }
  }

  @Test
  void aBoundedReadReusesAReadPointAndALinearizableOneDoesNot() {
    Consistency withinAnHour = Consistency.bounded(Duration.ofHours(1));
    assertThat(read(withinAnHour).staleness()).contains(Duration.ZERO);
    cluster.holdFollower();
    log.commit("a");

    ReadResult bounded = read(withinAnHour);
    assertThat(FakeCluster.values(bounded)).containsExactly("first");
    assertThat(bounded.staleness().orElseThrow()).isPositive();
    assertThat(FakeCluster.values(read(Consistency.linearizable()))).containsExactly("first", "a");
  }

  @Test
  void aFollowerBehindTheNewestReadPointStatesNoStaleness() {
    cluster.holdFollower();
    log.commit("a");
    client.leaderEpoch(PARTITION);

    assertThat(read(Consistency.eventual()).staleness()).isEmpty();
  }

  @Test
  void aFollowerWithAnOverwrittenHistoryDoesNotServeTheNewOnesToken() {
    log.commit("overwritten");
    cluster.holdFollower();
    log.electReplicaEndingAt(1);
    Token token = log.commit("a");

    assertThat(FakeCluster.values(read(Consistency.session(token)))).containsExactly("first", "a");
  }

  @Test
  void aPageThatIsOverwrittenBeforeItsTokenIsVerifiedIsNotReturned() {
    log.commit("overwritten");
    Runnable overwrite =
        () -> {
          log.electReplicaEndingAt(1);
          log.commit("a");
        };
    cluster.before(Step.FETCH, () -> cluster.before(Step.FETCH, overwrite));

    ReadResult result = read(Consistency.session(new Token(log.topicId(), 0, 1, 1)));

    assertThat(FakeCluster.values(result)).containsExactly("first", "a");
  }

  @Test
  void onlyTheLeaderRejectsAnOffset() {
    cluster.holdFollower();
    log.commit("a");
    log.commit("b");

    assertThat(FakeCluster.values(client.read(PARTITION, 2, Consistency.eventual())))
        .containsExactly("b");
    assertThatThrownBy(() -> client.read(PARTITION, 4, Consistency.eventual()))
        .isInstanceOf(OffsetOutOfRangeException.class);
  }

  @Test
  void aReadPassesEpochMarkersAndItsTokenNeverGoesBack() {
    log.failOver();
    Token marker = log.commit(null);
    ReadResult result = read(Consistency.linearizable());
    assertThat(result.token()).isEqualTo(marker);
    assertThat(result.hasMore()).isFalse();

    assertThat(client.read(PARTITION, 2, Consistency.session(marker)).token()).isEqualTo(marker);
  }

  @Test
  void consumersOfAnEarlierEpochAreClosedInsteadOfReused() {
    read(Consistency.linearizable());
    read(Consistency.linearizable());
    assertThat(cluster.consumers()).hasSize(1);
    log.failOver();

    read(Consistency.linearizable());

    assertThat(cluster.consumers()).extracting(FakeConsumer::closed).containsExactly(true, false);
  }

  private ReadResult read(Consistency level) {
    return client.read(PARTITION, 0, level);
  }
}
