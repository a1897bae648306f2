package dev.tidemark.cli.group;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.env.SuggestedCommand;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/** Looks up partition offsets with ListOffsets. */
final class Offsets {
  /** How long the admin client looks for the leader. */
  private static final int TIMEOUT_MS = 5_000;

  private Offsets() {}

  /**
   * Returns the offset. Fails quickly if no leader responds; {@link #isWithoutLeader} recognizes
   * that failure.
   */
  static long of(Admin admin, TopicPartition partition, OffsetSpec spec)
      throws CommandException, InterruptedException {
    ListOffsetsOptions options = new ListOffsetsOptions().timeoutMs(TIMEOUT_MS);
    try {
      return AdminCommand.await(
              admin.listOffsets(Map.of(partition, spec), options).partitionResult(partition))
          .offset();
    } catch (CommandException e) {
      throw isWithoutLeader(e)
          ? CommandException.failed(
              "the leader of %s does not respond; see '%s'"
                  .formatted(
                      partition, SuggestedCommand.of("topic describe", partition.topic(), "")),
              e.getCause())
          : e;
    }
  }

  static boolean isWithoutLeader(CommandException e) {
    return e.getCause() instanceof TimeoutException;
  }
}
