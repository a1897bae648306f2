package dev.tidemark.client;

import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * What a read of one partition must include. A read that cannot meet its level fails. By default,
 * each level waits for the open transactions before the records that it must include. With an
 * explicit {@code isolation.level=read_committed}, {@link #bounded} and {@link #linearizable} cover
 * only the records below the last stable offset instead.
 */
public final class Consistency {
  private static final Consistency EVENTUAL = new Consistency(null, List.of());

  private final @Nullable Duration maxStaleness;
  private final List<Token> tokens;

  private Consistency(@Nullable Duration maxStaleness, List<Token> tokens) {
    this.maxStaleness = maxStaleness;
    this.tokens = tokens;
  }

  /** Any committed prefix of the log, however old. */
  public static Consistency eventual() {
    return EVENTUAL;
  }

  /** Everything that was committed at least {@code maxStaleness} before the read began. */
  public static Consistency bounded(Duration maxStaleness) {
    if (maxStaleness.isNegative()) {
      throw new IllegalArgumentException("maxStaleness must not be negative: " + maxStaleness);
    }
    return new Consistency(maxStaleness, List.of());
  }

  /** The token's record and everything before it. */
  public static Consistency session(Token token) {
    return session(List.of(token));
  }

  /** The records of all these tokens, which must belong to the partition that is read. */
  public static Consistency session(Collection<Token> tokens) {
    return new Consistency(null, latestPerEpoch(tokens));
  }

  /** Everything that was committed before the read began. */
  public static Consistency linearizable() {
    return bounded(Duration.ZERO);
  }

  @Nullable Duration maxStaleness() {
    return maxStaleness;
  }

  List<Token> tokens() {
    return tokens;
  }

  /**
   * Keeps only the latest token of each leader epoch. A token proves the earlier tokens of its own
   * epoch, but not those of older epochs, whose records a failover may have lost.
   */
  static List<Token> latestPerEpoch(Collection<Token> tokens) {
    record Epoch(Uuid topicId, int partition, int leaderEpoch) {}
    Map<Epoch, Token> latest = new LinkedHashMap<>();
    for (Token token : tokens) {
      latest.merge(
          new Epoch(token.topicId(), token.partition(), token.leaderEpoch()),
          token,
          (a, b) -> a.compareTo(b) < 0 ? b : a);
    }
    return List.copyOf(latest.values());
  }

  @Override
  public String toString() {
    if (maxStaleness == null) {
      return tokens.isEmpty() ? "eventual" : "session" + tokens;
    }
    return maxStaleness.isZero() ? "linearizable" : "bounded(" + maxStaleness + ")";
  }
}
