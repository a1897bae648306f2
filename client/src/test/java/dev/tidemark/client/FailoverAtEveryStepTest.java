package dev.tidemark.client;

import static dev.tidemark.client.FakeCluster.PARTITION;
import static dev.tidemark.client.FakeCluster.record;
import static dev.tidemark.client.TidemarkClient.EARLIEST;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.client.FakeCluster.Step;
import dev.tidemark.client.PositionException.Reason;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Repeats a call with the cluster changing before its first step, its second, and so on. */
@Execution(ExecutionMode.CONCURRENT)
class FailoverAtEveryStepTest {
  enum Change {
    HANDOVER(cluster -> cluster.leader().handOver()),
    FAILOVER(cluster -> cluster.leader().failOver()),
    RETENTION(cluster -> cluster.leader().deleteBefore(cluster.leader().startOffset() + 1)),
    RECREATION(FakeCluster::recreateTopic);

    @SuppressWarnings("ImmutableEnumChecker") // the lambdas have no state
    private final Consumer<FakeCluster> action;

    Change(Consumer<FakeCluster> action) {
      this.action = action;
    }

    /** Applies the change. Other writers then fill the offsets that it has freed. */
    void applyTo(FakeCluster cluster) {
      action.accept(cluster);
      while (cluster.leader().highWatermark() < 6) {
        cluster.leader().commit("other");
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void aWriteReturnsTheTokenOfItsOwnRecordOrFailsBecauseThatIsLost(Change change) {
    atEveryStep(
        change,
        (cluster, client) -> {
          FakePartition log = cluster.leader();
          client.leaderEpoch(PARTITION);
          cluster.before(Step.PRODUCE, log::handOver);
          cluster.before(
              Step.PRODUCE_RESPONSE, () -> cluster.afterSteps(3, () -> cluster.leader().commit()));
          try {
            Token token = client.write(record("mine"));
            assertThat(cluster.leader().tokenOf("mine").or(() -> log.tokenOf("mine")))
                .contains(token);
          } catch (PositionException e) {
            assertThat(cluster.leader().tokenOf("mine")).isEmpty();
            assertThat(e.reason()).isEqualTo(lossBy(change));
          }
        });
  }

  @ParameterizedTest
  @EnumSource
  void aSessionReadHasTheTokensRecordOrFailsBecauseThatIsLost(Change change) {
    atEveryStep(
        change,
        (cluster, client) -> {
          Token token = cluster.leader().append("mine");
          cluster.before(
              Step.LIST_OFFSETS, () -> cluster.afterSteps(3, () -> cluster.leader().commit()));
          try {
            assertThat(
                    FakeCluster.values(
                        client.read(PARTITION, EARLIEST, Consistency.session(token))))
                .contains("mine");
          } catch (PositionException e) {
            assertThat(cluster.leader().tokenOf("mine")).isEmpty();
            assertThat(e.reason()).isEqualTo(lossBy(change));
          }
        });
  }

  @ParameterizedTest
  @EnumSource
  void aLinearizableReadFromTheStartHasOneTopicsCommittedRecords(Change change) {
    atEveryStep(
        change,
        (cluster, client) -> {
          Token newest = cluster.leader().commit("newest");

          ReadResult result = client.read(PARTITION, EARLIEST, Consistency.linearizable());

          if (result.token().samePartition(newest)) {
            assertThat(FakeCluster.values(result)).contains("newest");
          } else {
            assertThat(FakeCluster.values(result)).containsOnly("other");
          }
        });
  }

  private static Reason lossBy(Change change) {
    return change == Change.RECREATION ? Reason.TOPIC_REPLACED : Reason.POSITION_LOST;
  }

  /**
   * The log does not start at 0, so a read from its start takes the slow path, through a read
   * point.
   */
  private static void atEveryStep(Change change, BiConsumer<FakeCluster, TidemarkClient> call) {
    AtomicBoolean changed = new AtomicBoolean(true);
    int step = 0;
    for (; changed.getAndSet(false); step++) {
      FakeCluster cluster = new FakeCluster();
      List.of("a", "b", "c").forEach(cluster.leader()::commit);
      cluster.leader().deleteBefore(1);
      cluster.afterSteps(
          step,
          () -> {
            changed.set(true);
            change.applyTo(cluster);
          });
      try (TidemarkClient client = cluster.connect("acks", "1", "tidemark.read.wait.ms", 1)) {
        call.accept(cluster, client);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(change + " before step " + step + " of " + cluster.takeSteps(), e);
      }
    }
    assertThat(step).as("steps of the call").isGreaterThan(8);
  }
}
