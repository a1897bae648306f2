package dev.tidemark.client;

import static dev.tidemark.client.FakeCluster.record;
import static dev.tidemark.client.FakeCluster.values;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.tidemark.client.FakeCluster.Step;
import dev.tidemark.client.PositionException.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class TokenResolverTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final FakeCluster cluster = new FakeCluster();
  private final FakePartition log = cluster.leader();
  @AutoClose private final TidemarkClient client = cluster.connect();
  @AutoClose private final TidemarkClient acksOne = cluster.connect("acks", "1");

  @Test
  void aWriteWithinOneEpochIsNotReadBack() {
    assertThat(client.write(record("a"))).isEqualTo(log.tokenOf("a").orElseThrow());
    assertThat(cluster.takeSteps()).doesNotContain(Step.FETCH);
  }

  @Test
  void anUncommittedWriteHasATokenWithinOneEpoch() {
    assertThat(acksOne.write(record("a")).offset()).isEqualTo(log.highWatermark());
  }

  @Test
  void aWriteThatSurvivesAFailoverKeepsTheEpochOfItsBatch() {
    cluster.before(Step.PRODUCE_RESPONSE, log::failOver);

    assertThat(client.write(record("a")).leaderEpoch()).isZero();
  }

  @Test
  void aWriteThatTheNextLeaderAppendsHasThatLeadersEpoch() {
    cluster.before(Step.PRODUCE, log::failOver);

    assertThat(client.write(record("a")).leaderEpoch()).isOne();
  }

  @Test
  void anUncommittedWriteAfterAFailoverGetsItsTokenWithTheCommit() {
    cluster.before(Step.PRODUCE, log::failOver);
    CompletableFuture<Token> token = acksOne.send(record("a"));
    cluster.afterSteps(6, log::commit);

    assertThat(token).succeedsWithin(TIMEOUT).isEqualTo(new Token(log.topicId(), 0, 0, 1));
  }

  @Test
  void aWriteWhoseOffsetHoldsAnEqualRecordOfAnotherWriterIsLost() {
    cluster.before(Step.PRODUCE_RESPONSE, log::failOver);
    cluster.before(Step.PRODUCE_RESPONSE, () -> log.commit("a"));

    PositionException lost = failureOf(acksOne);

    assertThat(lost.reason()).isEqualTo(Reason.POSITION_LOST);
    assertThat(lost.isFinal()).isTrue();
    assertThat(lost.token()).isEmpty();
    assertThat(lost.currentToken()).isEqualTo(log.tokenOf("a").orElseThrow());
  }

  @Test
  void aWriteThatIsDeletedBeforeItIsReadBackHasExpired() {
    cluster.before(Step.PRODUCE_RESPONSE, log::failOver);
    cluster.before(Step.PRODUCE_RESPONSE, () -> log.deleteBefore(1));

    assertThat(failureOf(client).reason()).isEqualTo(Reason.POSITION_EXPIRED);
  }

  @Test
  void aWriteToATopicThatIsRecreatedDoesNotGetTheNewTopicsToken() {
    cluster.before(Step.PRODUCE_RESPONSE, cluster::recreateTopic);
    cluster.before(Step.PRODUCE_RESPONSE, () -> cluster.leader().commit("a"));

    assertThat(failureOf(client).reason()).isEqualTo(Reason.TOPIC_REPLACED);
  }

  @Test
  void everyWriteThatStaysUncommittedIsPending() {
    try (TidemarkClient hasty = cluster.connect("acks", "1", "default.api.timeout.ms", 500)) {
      cluster.before(Step.PRODUCE, log::failOver);
      List<CompletableFuture<Token>> tokens = sendTogether(hasty, "a", "b", "c");

      for (CompletableFuture<Token> token : tokens) {
        assertThat(token)
            .failsWithin(TIMEOUT)
            .withThrowableThat()
            .havingCause()
            .isInstanceOf(PositionException.class)
            .withMessageStartingWith("POSITION_PENDING");
      }
    }
  }

  @Test
  void aWriteThatAFailoverRemovedDoesNotHoldUpLaterOnes() {
    log.append("x");
    log.append("y");
    cluster.before(Step.PRODUCE_RESPONSE, log::failOver);
    CompletableFuture<Token> removed = acksOne.send(record("a"));
    cluster.before(Step.PRODUCE_RESPONSE, log::commit);

    try {
      assertThat(acksOne.send(record("b")))
          .succeedsWithin(TIMEOUT)
          .isEqualTo(new Token(log.topicId(), 0, 0, 1));
      assertThat(removed).isNotDone();
    } finally {
      cluster.change(() -> List.of("c", "d").forEach(log::commit));
    }
    assertThat(removed)
        .failsWithin(TIMEOUT)
        .withThrowableThat()
        .withMessageContaining("POSITION_LOST");
  }

  @Test
  void aDeposedLeadersAcknowledgementsGetNoTokenOfTheNewEpoch() {
    acksOne.write(record("before"));
    cluster.produceAt(log.copy());
    log.handOver();
    List.of("x", "y").forEach(log::commit);

    assertThat(failureOf(acksOne)).hasMessageStartingWith("POSITION_LOST");
    assertThat(failureOf(acksOne)).hasMessageStartingWith("POSITION_LOST");

    cluster.produceAt(null);
    cluster.before(Step.PRODUCE_RESPONSE, log::commit);
    acksOne.write(record("read back"));
    cluster.takeSteps();
    assertThat(acksOne.write(record("after"))).isEqualTo(log.tokenOf("after").orElseThrow());
    assertThat(cluster.takeSteps()).doesNotContain(Step.FETCH);
  }

  @Test
  void aFailedRequestFailsOnlyTheWritesThatWaitForIt() {
    client.write(record("a"));
    cluster.before(
        Step.LIST_OFFSETS,
        () -> {
          throw new KafkaException("denied");
        });

    assertThatThrownBy(() -> client.write(record("b")))
        .hasMessageContaining("was acknowledged, but its token is unknown. denied");
    assertThat(client.write(record("c")).offset()).isEqualTo(2);
  }

  @Test
  void anAcknowledgementAfterTheCloseFailsItsFuture() {
    cluster.before(Step.PRODUCE_RESPONSE, client::close);

    assertThat(client.send(record("a")))
        .failsWithin(TIMEOUT)
        .withThrowableThat()
        .withMessageContaining("its token is unknown. The client is closed.");
  }

  /** No token is resolved before all are sent. */
  private List<CompletableFuture<Token>> sendTogether(TidemarkClient writer, String... values) {
    List<CompletableFuture<Token>> tokens = new ArrayList<>();
    cluster.change(
        () -> Stream.of(values).forEach(value -> tokens.add(writer.send(record(value)))));
    return tokens;
  }

  private static PositionException failureOf(TidemarkClient writer) {
    return catchThrowableOfType(PositionException.class, () -> writer.write(record("a")));
  }
}
