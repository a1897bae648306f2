package dev.tidemark.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.tidemark.env.Reply;
import dev.tidemark.shard.WaitLimit;
import dev.tidemark.virtual.FakeShard;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.common.ProducerIdsBlock;
import org.junit.jupiter.api.Test;

class ProducerIdsTest {
  private int requests;

  @Test
  void aBlockIsRequestedAgainAfterARequestHasThrown() {
    ProducerIds ids =
        new ProducerIds(
            reply -> {
              if (requests++ == 0) {
                throw new IllegalStateException("a bug");
              }
              reply.succeed(new ProducerIdsBlock(1, 0, 10));
            },
            WaitLimit.NONE);
    List<Long> served = new ArrayList<>();

    assertThatIllegalStateException().isThrownBy(() -> ids.next(Reply.of(id -> {}, cause -> {})));
    ids.next(Reply.of(served::add, cause -> {}));

    assertThat(served).hasSize(1);
  }

  @Test
  void aBlockIsRequestedAgainAfterAStackOverflow() {
    ProducerIds ids =
        new ProducerIds(
            reply -> {
              if (requests++ == 0) {
                throw new StackOverflowError();
              }
              reply.succeed(new ProducerIdsBlock(1, 0, 10));
            },
            WaitLimit.NONE);
    List<Long> served = new ArrayList<>();

    assertThatExceptionOfType(StackOverflowError.class)
        .isThrownBy(() -> ids.next(Reply.of(id -> {}, cause -> {})));
    ids.next(Reply.of(served::add, cause -> {}));

    assertThat(served).hasSize(1);
  }

  @Test
  void producersDoNotWaitLongForABlock() {
    FakeShard shard = new FakeShard();
    List<Reply<ProducerIdsBlock>> pending = new ArrayList<>();
    ProducerIds ids =
        new ProducerIds(pending::add, onTimeout -> shard.timers().schedule(400, onTimeout));
    List<Object> results = new ArrayList<>();
    Reply<Long> reply = Reply.of(results::add, cause -> results.add(Errors.forException(cause)));

    ids.next(reply);
    shard.advance(400);
    ids.next(reply);
    pending.get(0).succeed(new ProducerIdsBlock(1, 7, 10));
    ids.next(reply);

    Errors retry = Errors.COORDINATOR_LOAD_IN_PROGRESS;
    assertThat(results).containsExactly(retry, retry, 7L);
  }

  @Test
  void theNextBlockIsReservedBeforeItIsNeeded() {
    ProducerIds ids =
        new ProducerIds(
            reply -> reply.succeed(new ProducerIdsBlock(1, 100L * requests++, 4)), WaitLimit.NONE);
    List<Long> served = new ArrayList<>();

    for (int i = 0; i < 7; i++) {
      ids.next(Reply.of(served::add, cause -> {}));
    }

    assertThat(served).containsExactly(0L, 1L, 2L, 3L, 100L, 101L, 102L);
    assertThat(requests).isEqualTo(3);
  }
}
