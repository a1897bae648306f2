package dev.tidemark.sim.check;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One transaction: its producer's requests, and the outcome that all evidence must agree on. */
public final class Transaction {
  private final String name;
  private final Violations violations;
  private final List<String> acknowledgedKeys = new ArrayList<>();
  private final List<String> committedKeys = new ArrayList<>();
  private boolean commitRequested;
  private boolean fenced;
  private @Nullable Evidence first;

  /** The source of evidence for an outcome. */
  enum Witness {
    PRODUCER,
    MARKER,
    READER
  }

  private record Evidence(Witness witness, boolean committed, String description) {}

  Transaction(String name, Violations violations) {
    this.name = name;
    this.violations = violations;
  }

  /** The transaction's name, which is also the value of each of its records. */
  public String name() {
    return name;
  }

  public void onWritten(List<String> keys) {
    acknowledgedKeys.addAll(keys);
  }

  /**
   * Records a commit request. {@code afterFencing} is true if a newer producer got a later epoch
   * before the request was first sent.
   */
  public void onCommitRequested(boolean afterFencing) {
    commitRequested = true;
    fenced = afterFencing;
  }

  public void onEnded(boolean committed) {
    observe(
        Witness.PRODUCER, committed, committed ? "its commit succeeded" : "its abort succeeded");
  }

  void onCommittedRecord(String key) {
    committedKeys.add(key);
  }

  boolean isCommitted() {
    return first != null && first.committed;
  }

  void observe(Witness witness, boolean committed, String description) {
    Evidence next = new Evidence(witness, committed, description);
    if (first != null && first.committed != committed) {
      violations.add(
          contradiction(first, next),
          "%s: %s, but %s".formatted(name, first.description, description));
    } else if (committed && fenced) {
      violations.add(Invariant.ZOMBIE_COMMIT, "%s was fenced, but %s".formatted(name, description));
    } else if (committed && !commitRequested) {
      violations.add(
          witness == Witness.READER ? Invariant.READ_BEFORE_COMMIT : Invariant.TORN_TRANSACTION,
          "no commit was requested for %s, but %s".formatted(name, description));
    }
    first = first == null ? next : first;
  }

  private static Invariant contradiction(Evidence one, Evidence other) {
    Witness ofCommit = one.committed ? one.witness : other.witness;
    return switch (ofCommit) {
      case READER -> Invariant.ABORTED_READ;
      case PRODUCER -> Invariant.LOST_TRANSACTION;
      case MARKER -> Invariant.TORN_TRANSACTION;
    };
  }

  /**
   * Checks that the logs hold each record of a committed transaction exactly once. Call once all
   * markers are replicated.
   */
  void verify() {
    List<String> written = acknowledgedKeys.stream().sorted().toList();
    List<String> stored = committedKeys.stream().sorted().toList();
    if (isCommitted() && !written.equals(stored)) {
      violations.add(
          stored.isEmpty() ? Invariant.LOST_TRANSACTION : Invariant.TORN_TRANSACTION,
          "%s committed %s, but the logs have %s".formatted(name, written, stored));
    }
  }
}
