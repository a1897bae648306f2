package dev.tidemark.sim.check;

import java.util.ArrayList;
import java.util.List;

/** When each broker really began to lead a partition, whatever the other brokers believed. */
public final class LeaderTerms {
  private record Term(int broker, int leaderEpoch, long startOffset, long startMs) {}

  private final List<Term> terms = new ArrayList<>();

  void add(int broker, int leaderEpoch, long startOffset, long startMs) {
    terms.add(new Term(broker, leaderEpoch, startOffset, startMs));
  }

  /** The epoch in which a broker appended at an offset before the given time; -1 if unknown. */
  int epochOf(int broker, long offset, long atMs) {
    int epoch = -1;
    for (Term one : terms) {
      if (one.broker == broker && one.startOffset <= offset && one.startMs <= atMs) {
        epoch = one.leaderEpoch;
      }
    }
    return epoch;
  }

  /** Whether another broker began an epoch before {@code atMs} that follows all of this one's. */
  public boolean wasDeposed(int broker, long atMs) {
    int own =
        terms.stream()
            .filter(one -> one.broker == broker)
            .mapToInt(Term::leaderEpoch)
            .max()
            .orElse(-1);
    return terms.stream().anyMatch(one -> one.leaderEpoch > own && one.startMs < atMs);
  }
}
