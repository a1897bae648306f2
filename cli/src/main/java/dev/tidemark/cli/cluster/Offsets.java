package dev.tidemark.cli.cluster;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.env.SuggestedCommand;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A ListOffsets call for several partitions, each of which succeeds or fails on its own. */
public final class Offsets {
  /** How long the admin client looks for the leaders. */
  public static final int TIMEOUT_MS = 5_000;

  private final @Nullable ListOffsetsResult result;

  /** Starts the call. */
  public Offsets(
      Admin admin, Collection<TopicPartition> partitions, OffsetSpec spec, int timeoutMs) {
    Map<TopicPartition, OffsetSpec> specs = new HashMap<>();
    partitions.forEach(partition -> specs.put(partition, spec));
    result =
        specs.isEmpty()
            ? null
            : admin.listOffsets(specs, new ListOffsetsOptions().timeoutMs(timeoutMs));
  }

  /**
   * Waits for the offset of one of the call's partitions. {@link #isWithoutLeader} recognizes the
   * failure if no leader responds.
   */
  public long of(TopicPartition partition) throws CommandException, InterruptedException {
    try {
      return AdminCommand.await(requireNonNull(result).partitionResult(partition)).offset();
    } catch (CommandException e) {
      throw isWithoutLeader(e)
          ? CommandException.failed(
              "%s has no leader, or its leader does not respond or cannot commit; see '%s'"
                  .formatted(
                      partition, SuggestedCommand.of("topic describe", partition.topic(), "")),
              e.getCause())
          : e;
    }
  }

  public static boolean isWithoutLeader(CommandException e) {
    return e.getCause() instanceof TimeoutException;
  }
}
