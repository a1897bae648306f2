package dev.tidemark.sim.load;

import static dev.tidemark.sim.check.TransactionHistory.INPUT;
import static dev.tidemark.sim.check.TransactionHistory.INPUT_PARTITION;
import static dev.tidemark.sim.check.TransactionHistory.OUTPUT;
import static dev.tidemark.sim.check.TransactionHistory.OUTPUT_PARTITION;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.Transaction;
import dev.tidemark.sim.check.TransactionHistory;
import java.util.List;
import java.util.Map;

/**
 * Consume-transform-produce: writes one output for each committed input, and commits the group's
 * offset in the same transaction. It keeps no position between transactions, so each one depends on
 * the group's stable offset.
 */
final class Processor extends TransactionalApp {
  private static final int PERCENT_ABORTS = 15;

  /** The outputs of one Fetch have to fit into the smallest segment. */
  private static final int FETCH_BYTES = 1_200;

  Processor(SimulatedCluster cluster, String id, boolean version2, TransactionHistory history) {
    super(cluster, id, version2, history);
  }

  @Override
  void transact(Transactor producer) {
    producer.fetchOffset(
        INPUT_PARTITION,
        offset -> {
          history.onGroupOffset(offset);
          poll(producer, offset);
        });
  }

  private void poll(Transactor producer, long position) {
    CommittedReader.fetch(
        client,
        history,
        INPUT_PARTITION,
        position,
        FETCH_BYTES,
        delivery -> {
          List<String> outputs =
              delivery.keys().stream()
                  .filter(key -> key.startsWith(INPUT))
                  .map(key -> OUTPUT + key)
                  .toList();
          if (!outputs.isEmpty()) {
            process(producer, outputs, delivery.nextOffset());
          } else if (isCurrent(producer)) {
            poll(producer, delivery.nextOffset());
          }
        });
  }

  private void process(Transactor producer, List<String> outputs, long nextOffset) {
    Transaction transaction = history.begin(client.name());
    Runnable end = () -> producer.end(transaction, !misbehaves(PERCENT_ABORTS), () -> {});
    producer.write(
        transaction,
        Map.of(OUTPUT_PARTITION, outputs),
        () -> producer.sendOffset(INPUT_PARTITION, nextOffset, end));
  }
}
