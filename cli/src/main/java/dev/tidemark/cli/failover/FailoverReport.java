package dev.tidemark.cli.failover;

import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.failover.MoveProgress.Outcome;
import dev.tidemark.cli.losttail.LostTailListCommand;
import dev.tidemark.replica.losttail.LostTailEntry;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The output of {@code failover}. The component names are JSON fields.
 *
 * @param executed false if the moves are only a plan
 * @param lostTails the lost tails that this failover caused, by id
 */
record FailoverReport(
    boolean executed,
    boolean ok,
    List<Outcome> moves,
    List<Candidate> candidates,
    Map<String, LostTailEntry> lostTails,
    List<String> blockers) {
  private static final int MAX_BLOCKERS = 10;

  static void printCandidates(List<Candidate> candidates) {
    if (candidates.isEmpty()) {
      return;
    }
    TextTable table =
        new TextTable(
            "CANDIDATE", "LAST-EPOCH", "LOG-END-OFFSET", "LOSES-AT-LEAST", "KNOWN-COMMITTED");
    candidates.forEach(one ->
        table.add(
            one.broker(),
            one.lastEpoch(),
            one.logEndOffset(),
            one.lostOffsetsAtLeast(),
            one.lostCommittedAtLeast()));
    table.print();
    System.out.printf(
        "Losses count offsets. Brokers that are down may hold more, also committed ones.%n%n");
  }

  void print(@Nullable Integer broker) {
    if (!moves.isEmpty()) {
      printMoves();
    }
    if (!executed) {
      System.out.println(
          moves.isEmpty() && ok ? "No leader needs to move." : "Nothing was changed.");
    } else if (lostTails.isEmpty()) {
      System.out.println(
          moves.stream().allMatch(one -> one.rejoinedMs() != null)
              ? "No lost tail."
              : "No lost tail is listed so far; that is final once the old leader has rejoined.");
    }
    lostTails.forEach((id, tail) ->
        System.out.printf(
            "Lost tail %s (%s): from offset %d; records: %s.%n",
            id, tail.state(), tail.startOffset(), LostTailListCommand.records(tail)));
    if (broker != null) {
      System.out.println(
          "Broker " + broker + (ok ? " may be taken down." : " may NOT be taken down:"));
    }
    blockers.stream().limit(MAX_BLOCKERS).forEach(line -> System.out.println("- " + line));
    if (blockers.size() > MAX_BLOCKERS) {
      System.out.println(
          "- " + (blockers.size() - MAX_BLOCKERS) + " more; --format json lists all.");
    }
  }

  private void printMoves() {
    TextTable table =
        executed
            ? new TextTable(
                "PARTITION",
                "FROM",
                "TO",
                "LAG",
                "EPOCH",
                "FENCED-MS",
                "PROMOTED-MS",
                "REJOINED-MS")
            : new TextTable("PARTITION", "FROM", "TO", "LAG");
    moves.forEach(one ->
        table.add(
            one.partition(),
            one.from() < 0 ? null : one.from(),
            one.to(),
            one.lagOffsets(),
            one.leaderEpoch(),
            one.fencedMs(),
            one.promotedMs(),
            one.rejoinedMs()));
    table.print();
  }
}
