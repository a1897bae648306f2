package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.Transaction;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes transactions of a few batches to random partitions, and aborts some. After the faults have
 * ended it commits one more transaction, and then leaves a last one open, which the coordinator
 * must time out.
 */
final class TransactionalWriter extends TransactionalApp {
  private static final int MAX_BATCHES = 4;
  private static final int MAX_RECORDS = 3;
  private static final int SHARED_KEYS = 4;
  private static final int PERCENT_SHARED_KEY = 50;
  private static final int PERCENT_ABORTS = 30;

  private int keys;
  private boolean committedWhenQuiesced;
  private boolean finished;

  TransactionalWriter(
      SimulatedCluster cluster, String id, boolean version2, TransactionHistory history) {
    super(cluster, id, version2, history);
  }

  boolean isFinished() {
    return finished;
  }

  @Override
  void transact(Transactor producer) {
    Transaction transaction = history.begin(client.name());
    if (committedWhenQuiesced) {
      writeBatch(producer, transaction, () -> finished = true);
    } else {
      write(producer, transaction, 1 + client.randomness().nextInt(MAX_BATCHES));
    }
  }

  private void write(Transactor producer, Transaction transaction, int batches) {
    if (batches > 0) {
      writeBatch(producer, transaction, () -> write(producer, transaction, batches - 1));
    } else {
      boolean commit = !misbehaves(PERCENT_ABORTS);
      producer.end(transaction, commit, () -> committedWhenQuiesced |= commit && isQuiesced());
    }
  }

  private void writeBatch(Transactor producer, Transaction transaction, Runnable then) {
    SeededRandomness randomness = client.randomness();
    List<String> batch = new ArrayList<>();
    for (int remaining = randomness.nextInt(MAX_RECORDS); remaining >= 0; remaining--) {
      // Shared keys give compaction records to remove.
      batch.add(
          randomness.chance(PERCENT_SHARED_KEY)
              ? "shared-" + randomness.nextInt(SHARED_KEYS)
              : TransactionHistory.INPUT + client.name() + "-" + keys++);
    }
    producer.write(transaction, randomness.nextInt(TransactionHistory.PARTITIONS), batch, then);
  }
}
