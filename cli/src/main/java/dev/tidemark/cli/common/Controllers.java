package dev.tidemark.cli.common;

import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeMetadataQuorumOptions;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Checks whether the cluster has an active controller. */
public final class Controllers {
  /**
   * How long to wait for an active controller; longer than an election takes, even after a few
   * split votes.
   */
  private static final int ELECTION_WAIT_MS = 8_000;

  /**
   * The timeout for commands that also work without a controller. An active controller responds in
   * milliseconds.
   */
  static final int QUICK_CHECK_MS = 1_500;

  private Controllers() {}

  /**
   * Fails if no controller is active. Without this check, a broker would try to forward the
   * command's request for 30 seconds, and then fail without naming the cause.
   */
  static void requireActive(Admin admin) throws CommandException, InterruptedException {
    TimeoutException timedOut = probe(admin, ELECTION_WAIT_MS);
    if (timedOut != null) {
      throw CommandException.failed(
          "no controller became active within %d s: a majority of the controllers must be running and reach each other; start those that are down, or see their logs"
              .formatted(ELECTION_WAIT_MS / 1000),
          timedOut);
    }
  }

  /**
   * Whether an active controller responds within {@link #QUICK_CHECK_MS}. If not, an election may
   * be in progress.
   */
  public static boolean hasActive(Admin admin) throws InterruptedException {
    return probe(admin, QUICK_CHECK_MS) == null;
  }

  private static @Nullable TimeoutException probe(Admin admin, int timeoutMs)
      throws InterruptedException {
    try {
      var unused =
          admin
              .describeMetadataQuorum(new DescribeMetadataQuorumOptions().timeoutMs(timeoutMs))
              .quorumInfo()
              .get();
      return null;
    } catch (ExecutionException e) {
      // Only a timeout means that there is no controller. DescribeQuorum may be unsupported or
      // unauthorized although one is active.
      return e.getCause() instanceof TimeoutException timeout ? timeout : null;
    }
  }
}
