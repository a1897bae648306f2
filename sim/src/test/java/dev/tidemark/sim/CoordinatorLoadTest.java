package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

class CoordinatorLoadTest {
  private static final String STATE = "__transaction_state";

  /** A second completion would overwrite the state of the producer's next transaction. */
  @Test
  void aRetriedLoadCompletesAnInheritedTransactionOnce() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    cluster.create(STATE, List.of(1), "min.insync.replicas", "1");
    cluster.create("a", List.of(2));
    cluster.runForMs(2_000);
    cluster.broker(2).kill(); // so that the marker cannot be written
    EmptyTransactions.commit(cluster, "a");
    long prepared = cluster.endOffset(1, STATE);

    cluster.broker(1).kill();
    cluster.broker(1).start();
    ExceptionTrap trap = new ExceptionTrap(PortCall.EXECUTE, false, shard -> isAwaitingCommit(), 0);
    cluster.broker(1).machine().setTrap(trap, (shard, failure) -> Assertions.fail(failure));
    cluster.broker(2).start();
    cluster.runForMs(30_000);

    assertThat(trap.thrown()).isNotNull();
    assertThat(cluster.endOffset(1, STATE)).isEqualTo(prepared + 1);
  }

  private static boolean isAwaitingCommit() {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(one -> one.getMethodName().equals("whenCommitted")));
  }
}
