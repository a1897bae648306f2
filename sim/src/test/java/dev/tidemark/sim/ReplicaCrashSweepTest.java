package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.SweptReplica.Role;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs each pair of operations on a replica of a real broker, and crashes the broker before one
 * write of the second after another. The seed picks each pair's role, and whether its topic is
 * synced. A run tries a sample of the writes, which follows from {@code tidemark.sample}, and the
 * nightly profile all.
 *
 * <p>The system properties {@code tidemark.sweep.seed}, {@code .stride} and {@code .only} set the
 * seed, the distance between the tried writes, and a regex for pairs such as "MOVE COMPACT".
 */
@Tag("slow")
@Tag("sweeps")
class ReplicaCrashSweepTest {
  private static final long SEED =
      Long.getLong("tidemark.sweep.seed", Long.getLong("tidemark.sample", 1));
  private static final int STRIDE =
      Integer.getInteger("tidemark.sweep.stride", Long.getLong("tidemark.rounds", 1) > 1 ? 1 : 60);
  private static final String ONLY = System.getProperty("tidemark.sweep.only", ".*");

  /** The metadata log has its own tests, and Kafka's checkpoint files are never read. */
  private static final Pattern OTHER_FILES =
      Pattern.compile("__cluster_metadata|-offset-checkpoint");

  enum Operation {
    APPEND,
    ABORT,
    COMPACT,
    DELETE_RECORDS,
    RETENTION,
    MOVE,
    CHECKPOINT,
    RESTART,
    KILL,
    TRUNCATE,
    FALL_BEHIND,
    MISS_TOMBSTONES;

    boolean needsPeer() {
      return this == TRUNCATE || this == FALL_BEHIND || this == MISS_TOMBSTONES;
    }

    void runOn(SweptReplica replica) {
      switch (this) {
        case APPEND -> replica.append();
        case ABORT -> replica.abortTransaction();
        case COMPACT -> replica.compact();
        case DELETE_RECORDS -> replica.deleteRecords();
        case RETENTION -> replica.applyRetention();
        case MOVE -> replica.moveToOtherLogDir();
        case CHECKPOINT -> replica.awaitCheckpoint();
        case RESTART -> replica.restart();
        case KILL -> replica.killAndRestart();
        case TRUNCATE -> replica.truncate();
        case FALL_BEHIND -> replica.fallBehindLogStart();
        case MISS_TOMBSTONES -> replica.missTombstones();
      }
    }
  }

  /** An Error, so that the broker does not handle it. */
  private static final class CrashError extends Error {
    private static final long serialVersionUID = 1;
  }

  /** Stops one write, and those that the broker attempts while its stack unwinds. */
  private static final class CrashPoint implements Consumer<String> {
    private int writesLeft;
    private @Nullable String path;

    CrashPoint(int write) {
      writesLeft = write;
    }

    @Override
    public void accept(String changed) {
      if (path == null && !OTHER_FILES.matcher(changed).find() && writesLeft-- == 0) {
        path = changed;
      }
      if (path != null) {
        throw new CrashError();
      }
    }
  }

  record Sweep(Operation first, Operation second, Role role, boolean isSynced, long seed) {}

  static List<Sweep> sweeps() {
    SplittableRandom random = new SplittableRandom(SEED);
    List<Sweep> all = new ArrayList<>();
    for (Operation first : Operation.values()) {
      for (Operation second : Operation.values()) {
        List<Role> roles =
            first.needsPeer() || second.needsPeer()
                ? List.of(Role.LEADER, Role.FOLLOWER)
                : List.of(Role.values());
        all.add(
            new Sweep(
                first,
                second,
                roles.get(random.nextInt(roles.size())),
                random.nextBoolean(),
                random.nextInt(1_000_000)));
      }
    }
    return all.stream().filter(one -> (one.first + " " + one.second).matches(ONLY)).toList();
  }

  @ParameterizedTest
  @MethodSource("sweeps")
  void aReplicaOpensWholeAfterAPowerLossAtAnyWrite(Sweep sweep) throws IOException {
    int write = (int) (sweep.seed % STRIDE);
    try {
      while (crashAt(sweep, write)) {
        write += STRIDE;
      }
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(
          "%s%nrepeat it with -Dtidemark.sweep.seed=%d -Dtidemark.sweep.stride=%d -Dtidemark.sweep.only=%s.%s"
              .formatted(e.getMessage(), SEED, STRIDE, sweep.first, sweep.second),
          e);
    }
  }

  /** The first abort in a segment creates its transaction index, whose name needs a sync too. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPowerLossAfterACleanShutdownShowsNoAbortedRecord(boolean isSynced) throws IOException {
    for (int seed = 0; seed < 8; seed++) {
      SweptReplica replica = new SweptReplica(seed, Role.ONLY_REPLICA, isSynced);
      replica.abortTransaction();
      replica.stop();

      replica.losePowerAndCheck(seed);
    }
  }

  @Test
  void aCleanShutdownSyncsTheChecksumsThatAKilledBrokerWrote() throws IOException {
    Sweep sweep = new Sweep(Operation.KILL, Operation.RESTART, Role.ONLY_REPLICA, false, 33672);
    int write = 0;
    while (crashAt(sweep, write)) {
      write++;
    }
    assertThat(write).isPositive();
  }

  /** The power fails while retention deletes the segment with the producer's last marker. */
  @Test
  void aProducerOfWhichOnlyAMarkerIsLeftKeepsItsSequence() throws IOException {
    var sweep = new Sweep(Operation.DELETE_RECORDS, Operation.COMPACT, Role.LEADER, false, 648438);
    assertThat(crashAt(sweep, 78)).isTrue();
  }

  /** Returns false if the operation has fewer writes. The power then fails after its last. */
  private static boolean crashAt(Sweep sweep, int write) throws IOException {
    SweptReplica replica = new SweptReplica(sweep.seed, sweep.role, sweep.isSynced);
    sweep.first.runOn(replica);
    CrashPoint point = new CrashPoint(write);
    replica.disk().onChange(point);
    try {
      sweep.second.runOn(replica);
    } catch (CrashError expected) {
      assertThat(point.path).isNotNull();
    }
    replica.disk().onChange(path -> {});
    try {
      replica.losePowerAndCheck(sweep.seed + write);
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(
          "%s, before write %d to %s: %s".formatted(sweep, write, point.path, e.getMessage()), e);
    }
    return point.path != null;
  }
}
