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
  /**
   * A node is caught up if it lags by at most this long. A running node fetches several times a
   * second.
   */
  private static final long MAX_LAG_MS = 2_000;

  @Spec @Nullable CommandSpec spec;

  /**
   * Rejects options given before the subcommand's name. They would be ignored, so the change would
   * go to the default cluster instead of the intended one.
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

  /**
   * Whether the node was caught up recently. The timestamps are from the leader's clock, so the
   * leader's own timestamp serves as the current time.
   */
  static boolean isCaughtUp(ReplicaState node, QuorumInfo quorum) {
    long nowMs =
        quorum.voters().stream()
            .mapToLong(voter -> voter.lastCaughtUpTimestamp().orElse(0))
            .max()
            .orElse(0);
    return nowMs - node.lastCaughtUpTimestamp().orElse(0) <= MAX_LAG_MS;
  }
}
