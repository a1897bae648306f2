package dev.tidemark.partition.hosting;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Reply;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.membership.WithdrawalRequest;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import dev.tidemark.virtual.VirtualTimers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.NetworkException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A broker reports the log directory in which it found a partition until the controller has
 * recorded it.
 */
class AssignmentCorrectionsTest {
  private static final Uuid HERE = new Uuid(1, 1);
  private static final Uuid ELSEWHERE = new Uuid(1, 2);

  private final VirtualTimers timers = new VirtualTimers(new VirtualClock(0));
  private final List<LogId> asked = new ArrayList<>();
  private final List<Reply<Uuid>> replies = new ArrayList<>();
  private LogDirectory folder;
  private AssignmentCorrections corrections;

  @BeforeEach
  void createLogDir() throws IOException {
    folder = LogDirectory.load(new VirtualDisk(1).root(), HERE, "boot");
    LedPartitionCalls calls =
        new LedPartitionCalls() {
          @Override
          public void withdraw(
              Map<LogId, WithdrawalRequest> replicas, Consumer<List<LogId>> whenAnswered) {
            throw new AssertionError(replicas);
          }

          @Override
          public void renewAfterLoss(LogId partition, Reply<Integer> reply) {
            throw new AssertionError(partition);
          }

          @Override
          public void renew(LogId partition, Reply<Integer> reply) {
            throw new AssertionError(partition);
          }

          @Override
          public void assign(LogId partition, Uuid directoryId, Reply<Uuid> reply) {
            assertThat(directoryId).isEqualTo(HERE);
            asked.add(partition);
            replies.add(reply);
          }
        };
    corrections = new AssignmentCorrections(calls, id -> false, timers);
  }

  private LogId found(String topic) {
    LogId id = new LogId(topic, 0, new Uuid(2, topic.hashCode()));
    folder.added(id);
    corrections.onFound(new AssignedLog(id, ELSEWHERE, LogConfig.defaults()), folder);
    return id;
  }

  private void failLast() {
    replies.get(replies.size() - 1).fail(new NetworkException("nobody there"));
  }

  @Test
  void aFailedRequestIsRetriedWithAGrowingBackoff() {
    LogId id = found("t");
    corrections.maybeSend();
    long pauseMs = AssignmentCorrections.INITIAL_BACKOFF_MS;
    for (int attempts = 1; attempts < 20; attempts++) {
      assertThat(asked).hasSize(attempts);
      failLast();
      timers.advanceMs(pauseMs - 1);
      assertThat(asked).hasSize(attempts);
      timers.advanceMs(1);
      pauseMs = Math.min(2 * pauseMs, AssignmentCorrections.MAX_BACKOFF_MS);
    }
    replies.get(replies.size() - 1).succeed(HERE);
    timers.advanceMs(10 * AssignmentCorrections.MAX_BACKOFF_MS);
    assertThat(asked).hasSize(20).containsOnly(id);
  }

  @Test
  void otherPartitionsGetTheirTurnAndASuccessResetsTheBackoff() {
    LogId first = found("t");
    LogId second = found("u");
    corrections.maybeSend();
    failLast();
    timers.advanceMs(AssignmentCorrections.INITIAL_BACKOFF_MS);
    assertThat(asked).containsExactly(first, second);
    replies.get(1).succeed(HERE);
    assertThat(asked).containsExactly(first, second, first);
    failLast();
    timers.advanceMs(AssignmentCorrections.INITIAL_BACKOFF_MS);
    assertThat(asked).containsExactly(first, second, first, first);
  }

  @Test
  void nothingIsSentAfterShutdown() {
    LogId _ = found("t");
    corrections.maybeSend();
    failLast();
    corrections.stop();
    timers.advanceMs(AssignmentCorrections.MAX_BACKOFF_MS);
    assertThat(asked).hasSize(1);
  }
}
