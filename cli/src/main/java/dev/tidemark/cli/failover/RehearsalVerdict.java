package dev.tidemark.cli.failover;

import dev.tidemark.server.diagnosis.Phrases;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a rehearsal's figures mean. The component names are JSON fields.
 *
 * @param passed whether {@code acks=all} kept every acknowledged record
 * @param clusterGapMs from the last acknowledgment until the new leader was observed
 * @param clientGapMs the longest pause of a writer or reader
 * @param clientConfig the config that made the clients pause longer than the cluster, if they did
 */
public record RehearsalVerdict(
    boolean passed,
    long clusterGapMs,
    long clientGapMs,
    long requestTimeoutMs,
    @Nullable String clientConfig,
    String text) {
  private static final String REQUEST_TIMEOUT = "request.timeout.ms";
  private static final String BACKOFF = "retry.backoff.max.ms";

  /** Clients need a moment to find the new leader, whatever their configs. */
  private static final long TOLERANCE_MS = 1_000;

  static RehearsalVerdict of(
      List<RehearsalReport.Result> results, long clusterGapMs, Properties clientConfigs) {
    long timeoutMs = Long.parseLong(clientConfigs.getProperty(REQUEST_TIMEOUT, "30000").strip());
    long clientGapMs =
        results.stream()
            .mapToLong(one -> Math.max(one.writerGapMs(), one.readerGapMs()))
            .max()
            .orElse(0);
    boolean passed = results.stream().noneMatch(one -> one.acks().equals("all") && one.lost() > 0);
    String text =
        "%s: %s. The cluster had a new leader after %s s, and clients paused for up to %s s."
            .formatted(
                passed ? "PASSED" : "FAILED",
                results.stream()
                    .map(one ->
                        "acks=%s lost %d acknowledged records".formatted(one.acks(), one.lost())
                            + (one.failed() > 0 ? " and failed " + one.failed() + " writes" : ""))
                    .collect(Collectors.joining("; ")),
                Phrases.number(clusterGapMs / 1e3),
                Phrases.number(clientGapMs / 1e3));
    String config = null;
    if (clientGapMs > clusterGapMs + TOLERANCE_MS) {
      boolean timedOut = clientGapMs >= timeoutMs - TOLERANCE_MS;
      config = timedOut ? REQUEST_TIMEOUT : BACKOFF;
      text +=
          timedOut
              ? " They waited for the silent leader until %s=%d ran out. Lower it in producers and consumers, and try it with --property."
                  .formatted(config, timeoutMs)
              : " No request timed out, so lower their %s and reconnect.backoff.max.ms, and try it with --property."
                  .formatted(config);
    }
    return new RehearsalVerdict(passed, clusterGapMs, clientGapMs, timeoutMs, config, text);
  }
}
