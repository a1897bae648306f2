package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.Transaction;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Writes transactions of a few batches to random partitions, and aborts some. After {@link #finish}
 * it commits one more transaction, and then leaves a last one open, which the coordinator must time
 * out.
 */
final class TransactionalWriter extends TransactionalApp {
  private static final int MAX_BATCHES = 4;
  private static final int MAX_RECORDS = 3;
  private static final int SHARED_KEYS = 4;
  private static final int PERCENT_SHARED_KEY = 50;
  private static final int PERCENT_ABORTS = 30;
  private static final int PERCENT_ANOTHER_PARTITION = 25;

  private int keys;
  private boolean isFinishing;
  private boolean hasCommittedLast;
  private boolean finished;

  TransactionalWriter(
      SimulatedCluster cluster, String id, boolean version2, TransactionHistory history) {
    super(cluster, id, version2, history);
  }

  void finish() {
    isFinishing = true;
  }

  boolean isFinished() {
    return finished;
  }

  @Override
  void transact(Transactor producer) {
    Transaction transaction = history.begin(client.name());
    if (hasCommittedLast) {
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
      producer.end(transaction, commit, () -> hasCommittedLast |= commit && isFinishing);
    }
  }

  private void writeBatch(Transactor producer, Transaction transaction, Runnable then) {
    SeededRandomness randomness = client.randomness();
    Map<Integer, List<String>> batches = new TreeMap<>();
    do {
      batches.computeIfAbsent(randomness.nextInt(TransactionHistory.PARTITIONS), any -> drawKeys());
    } while (randomness.chance(PERCENT_ANOTHER_PARTITION));
    producer.write(transaction, batches, then);
  }

  private List<String> drawKeys() {
    SeededRandomness randomness = client.randomness();
    List<String> batch = new ArrayList<>();
    for (int remaining = randomness.nextInt(MAX_RECORDS); remaining >= 0; remaining--) {
      // Shared keys give compaction records to remove.
      batch.add(
          randomness.chance(PERCENT_SHARED_KEY)
              ? "shared-" + randomness.nextInt(SHARED_KEYS)
              : TransactionHistory.INPUT + client.name() + "-" + keys++);
    }
    return batch;
  }
}
