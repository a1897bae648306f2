package dev.tidemark.testkit.engine;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.node.NodeInsight;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/** The part of retention that a broker leaves to its background threads. Used on the data shard. */
final class PendingRetention {
  private PendingRetention() {}

  /** Opens once the rolls in progress are done, and retention has run again after each. */
  static CountDownLatch rolls(NodeInsight insight) {
    List<PartitionLog> rolling =
        logs(insight).stream().filter(each -> each.rolls().isRolling()).toList();
    CountDownLatch done = new CountDownLatch(rolling.size());
    rolling.forEach(log -> log.rolls().afterRoll(done::countDown));
    return done;
  }

  /** Renames the files of deleted segments now. Returns the number of logs that had any. */
  static int finishRenames(NodeInsight insight) {
    List<PartitionLog> pending =
        logs(insight).stream()
            .filter(log -> log.failure() == null && log.files().hasPendingRenames())
            .toList();
    try {
      for (PartitionLog log : pending) {
        List<String> _ = log.dir().list(); // a listing runs the pending renames first
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return pending.size();
  }

  private static List<PartitionLog> logs(NodeInsight insight) {
    List<PartitionLog> logs = new ArrayList<>();
    insight.forEachReplica(replica -> logs.add(replica.log()));
    return logs;
  }
}
