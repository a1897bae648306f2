package dev.tidemark.controller.member;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Chooses the next voter change. Raft changes one voter at a time, so each goal is a first step to
 * an even number of voters, which the next step makes odd again.
 *
 * @param spares running nodes that may become voters; one with a voter's id has replaced its disk
 */
record VoterRule(List<Voter> voters, List<Spare> spares) {
  private static final int MAX_VOTERS = 5;

  enum Health {
    CAUGHT_UP,
    DOWN,
    /** Down for so long that healing may give its vote away. */
    DEAD
  }

  enum Origin {
    /** A first voter, or one that an operator has formatted and added. */
    OPERATOR,
    JOINED,
    /** Added as the first of two. */
    UNPAIRED
  }

  /** {@code rack} is empty if it is unknown. */
  record Voter(int id, String rack, Health health, Origin origin) {}

  record Spare(int id, String rack) {}

  record Change(boolean adds, int id, String reason) {}

  Optional<Change> next() {
    if (2 * caughtUp() <= voters.size()) {
      return Optional.empty(); // the leader is about to resign
    }
    return voters.size() % 2 == 0
        ? fillUp().or(this::removeReplaced).or(this::removeDead).or(this::removeUnpaired)
        : removeReplaced()
            .or(() -> bestSpare().flatMap(spare -> removeDead()))
            .or(this::grow)
            .or(this::spreadOverRacks);
  }

  private Optional<Change> fillUp() {
    return bestSpare().map(spare -> new Change(true, spare.id(), "the number of voters is even"));
  }

  private Optional<Change> removeReplaced() {
    return remove(
        voter ->
            voter.health() != Health.CAUGHT_UP
                && spares.stream().anyMatch(spare -> spare.id() == voter.id()),
        "its disk was replaced");
  }

  private Optional<Change> removeDead() {
    return caughtUp() == voters.size() - 1
        ? remove(voter -> voter.health() == Health.DEAD, "it has stayed down")
        : Optional.empty();
  }

  private Optional<Change> removeUnpaired() {
    return caughtUp() == voters.size()
        ? remove(voter -> voter.origin() == Origin.UNPAIRED, "the node to be added with it is gone")
        : Optional.empty();
  }

  private Optional<Change> grow() {
    if (voters.size() >= MAX_VOTERS) {
      return Optional.empty();
    }
    return bestSpare()
        .filter(first -> {
          VoterRule halfway = with(first);
          return halfway
              .bestSpare()
              .filter(second ->
                  hasRackWithMajority()
                      || voters.size() == 1
                      || !halfway.with(second).hasRackWithMajority())
              .isPresent();
        })
        .map(first -> new Change(true, first.id(), "two more nodes can vote"));
  }

  private Optional<Change> spreadOverRacks() {
    return bestSpare()
        .filter(spare -> !spare.rack().isEmpty() && caughtUp() == voters.size())
        .flatMap(spare ->
            remove(
                voter ->
                    voter.origin() != Origin.OPERATOR
                        && 2 * votersIn(voter.rack()) > voters.size()
                        && votersIn(voter.rack()) > votersIn(spare.rack()) + 1,
                "its rack has a majority of the voters"));
  }

  /** Removes the last matching voter without which a majority is caught up. */
  private Optional<Change> remove(Predicate<Voter> matches, String reason) {
    return voters.stream()
        .filter(matches)
        .filter(voter ->
            2 * (caughtUp() - (voter.health() == Health.CAUGHT_UP ? 1 : 0)) > voters.size() - 1)
        .max(Comparator.comparingInt(Voter::id))
        .map(voter -> new Change(false, voter.id(), reason));
  }

  private Optional<Spare> bestSpare() {
    return spares.stream()
        .filter(spare -> voters.stream().noneMatch(voter -> voter.id() == spare.id()))
        .min(
            Comparator.comparingLong((Spare spare) -> votersIn(spare.rack()))
                .thenComparingInt(Spare::id));
  }

  private VoterRule with(Spare spare) {
    List<Voter> more = new ArrayList<>(voters);
    more.add(new Voter(spare.id(), spare.rack(), Health.CAUGHT_UP, Origin.JOINED));
    return new VoterRule(more, spares);
  }

  private boolean hasRackWithMajority() {
    return voters.stream().anyMatch(voter -> 2 * votersIn(voter.rack()) > voters.size());
  }

  private long votersIn(String rack) {
    return rack.isEmpty() ? 0 : voters.stream().filter(voter -> voter.rack().equals(rack)).count();
  }

  private long caughtUp() {
    return voters.stream().filter(voter -> voter.health() == Health.CAUGHT_UP).count();
  }
}
