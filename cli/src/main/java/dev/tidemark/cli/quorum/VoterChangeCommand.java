package dev.tidemark.cli.quorum;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A subcommand of {@code tidemark quorum} that changes the voters (KIP-853). */
abstract class VoterChangeCommand extends AdminCommand {
  /** A running node fetches several times a second. */
  private static final long MAX_LAG_MS = 2_000;

  @Spec @Nullable CommandSpec spec;

  /**
   * Rejects options on the parent command: they would be ignored, and the default cluster would be
   * changed.
   */
  @Override
  protected void validateArguments() throws CommandException {
    CommandSpec self = requireNonNull(spec);
    if (!self.parent().commandLine().getParseResult().matchedOptions().isEmpty()) {
      throw CommandException.failed("put the options after '" + self.name() + "'");
    }
  }

  @Override
  protected final boolean needsController() {
    return true;
  }

  /** Compares with the leader's own entry, since the timestamps are from its clock. */
  static boolean isCaughtUp(ReplicaState node, QuorumInfo quorum) {
    long nowMs =
        quorum.voters().stream()
            .mapToLong(voter -> voter.lastCaughtUpTimestamp().orElse(0))
            .max()
            .orElse(0);
    return nowMs - node.lastCaughtUpTimestamp().orElse(0) <= MAX_LAG_MS;
  }
}
