package dev.tidemark.cli.losttail;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.protocol.batch.StoredRecords;
import dev.tidemark.protocol.batch.StoredRecords.ProducerSequence;
import dev.tidemark.protocol.batch.StoredRecords.Stored;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.survey.BatchFetch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Finds the records of a lost tail that their idempotent producer sent again to a later leader. */
final class ResentRecords {

  /**
   * Limits the search. Retries arrive soon after the election, so they are near the offset where
   * the search starts.
   */
  private static final int MAX_FETCHES = 256;

  private final Set<ProducerSequence> wanted = new HashSet<>();
  private final Map<ProducerSequence, Long> found = new HashMap<>();
  private boolean isComplete;

  private ResentRecords() {}

  /**
   * Searches the partition's committed records. Warns on standard error if the search is
   * incomplete.
   */
  static ResentRecords find(Admin admin, Caller caller, TopicPartition partition, List<Stored> lost)
      throws InterruptedException {
    ResentRecords resent = new ResentRecords();
    for (Stored record : lost) {
      if (record.sequence() != null) {
        resent.wanted.add(record.sequence());
      }
    }
    try {
      if (!resent.wanted.isEmpty()) {
        resent.search(caller, leader(admin, partition), partition, lost.get(0).offset());
      }
      resent.isComplete = true;
    } catch (IOException | CommandException e) {
      System.err.println("Unmarked records may have been resent too: " + e.getMessage());
    }
    return resent;
  }

  /** The offset at which the log holds this record now; null if it was not found. */
  @Nullable Long offsetOf(Stored record) {
    return found.get(record.sequence());
  }

  /** Whether a record that was not found is known not to have been resent. */
  boolean isComplete() {
    return isComplete;
  }

  int count() {
    return found.size();
  }

  private static Node leader(Admin admin, TopicPartition partition)
      throws CommandException, InterruptedException {
    TopicDescription topic =
        requireNonNull(
            AdminCommand.await(admin.describeTopics(List.of(partition.topic())).allTopicNames())
                .get(partition.topic()));
    Node leader = topic.partitions().get(partition.partition()).leader();
    if (leader == null || leader.isEmpty()) {
      throw CommandException.failed(partition + " has no leader.");
    }
    return leader;
  }

  private void search(Caller caller, Node leader, TopicPartition partition, long startOffset)
      throws IOException {
    long offset = startOffset;
    for (int fetches = 0; !wanted.isEmpty(); fetches++) {
      if (fetches == MAX_FETCHES) {
        throw new IOException("the search stopped at offset " + offset + ".");
      }
      ByteBuffer batches = BatchFetch.from(caller, leader, partition, offset);
      if (batches == null) {
        return;
      }
      for (Stored record : StoredRecords.of(batches)) {
        if (wanted.remove(record.sequence())) {
          found.put(record.sequence(), record.offset());
        }
      }
      offset = StoredRecords.nextOffset(batches);
    }
  }
}
