package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.Transaction;
import dev.tidemark.sim.check.TransactionHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Writes transactions with records and a group offset to logs that do not sync, and tracks which
 * records must survive a power outage: those of transactions that completed between two outages.
 */
public final class OutageWriter extends TransactionalApp {
  private static final int PERCENT_ABORTS = 30;

  /** The keys of committed transactions whose markers may still be missing. */
  private final List<String> decidedKeys = new ArrayList<>();

  private final List<String> completedKeys = new ArrayList<>();
  private int outages;
  private int commitsSinceOutage;
  private boolean isStopped;

  public OutageWriter(
      SimulatedCluster cluster, String id, boolean version2, TransactionHistory history) {
    super(cluster, id, version2, history);
  }

  public void onOutage() {
    outages++;
    commitsSinceOutage = 0;
    decidedKeys.clear();
  }

  public int commitsSinceOutage() {
    return commitsSinceOutage;
  }

  public List<String> completedKeys() {
    return completedKeys;
  }

  /** Starts no more transactions, so that no later marker ends one that hangs. */
  public void stop() {
    isStopped = true;
  }

  @Override
  boolean mayLoseRecords() {
    return outages > 0;
  }

  @Override
  void transact(Transactor producer) {
    if (isStopped) {
      return;
    }
    Transaction transaction = history.begin(client.name());
    Map<Integer, List<String>> keys = new TreeMap<>();
    do {
      int partition = client.randomness().nextInt(TransactionHistory.PARTITIONS);
      keys.put(partition, List.of(transaction.name() + "/" + partition));
    } while (client.randomness().chance(50));
    int outagesBefore = outages;
    List<String> earlierKeys = List.copyOf(decidedKeys);
    boolean commit = !misbehaves(PERCENT_ABORTS);
    Runnable whenEnded =
        () -> {
          if (commit && outages == outagesBefore) {
            commitsSinceOutage++;
            keys.values().forEach(decidedKeys::addAll);
          }
        };
    producer.write(
        transaction,
        keys,
        () -> {
          // The coordinator starts a transaction only after it has completed the earlier ones.
          earlierKeys.stream().filter(decidedKeys::remove).forEach(completedKeys::add);
          producer.sendOffset(0, outages, () -> producer.end(transaction, commit, whenEnded));
        });
  }
}
