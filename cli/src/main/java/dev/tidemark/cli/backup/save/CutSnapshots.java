package dev.tidemark.cli.backup.save;

import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Retries;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cut.CutRequest;
import dev.tidemark.cut.CutResult;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Brings the copies to one instant of the cluster: copy, cut, finish, check, and again if that has
 * failed. See docs/internals/decisions/0059-a-backup-is-one-instant.md.
 */
final class CutSnapshots implements AutoCloseable {
  private static final int MAX_CUTS = 5;

  /** Bounds the waits for the cuts of other backups. */
  private static final int MAX_REQUESTS = 3 * MAX_CUTS;

  private static final long NOTICE_MS = 2_000;

  private final ClusterAccess cluster;
  private final ClusterCopy copy;
  private final CutCalls calls;
  private final CoordinatorState coordinators = new CoordinatorState();
  private final SecureRandom random = new SecureRandom();
  private String problem = "";
  private int cuts;

  CutSnapshots(ClusterAccess cluster, ClusterCopy copy) {
    this.cluster = cluster;
    this.copy = copy;
    this.calls = new CutCalls(cluster);
  }

  /** Why {@link #take} has returned null, as a clause. */
  String problem() {
    return problem;
  }

  /** Returns null if the cluster, the user's permissions or the faults allow no cut. */
  @Nullable Snapshot take() throws IOException, ClusterException, InterruptedException {
    // A finish of no cut changes nothing, and shows early whether a cut would be accepted.
    var nothing = CutRequest.of(CutRequest.Step.FINISH, random.nextLong());
    if (isRejected(cluster.retries.call("reach a broker", () -> callNext(nothing)))) {
      return null;
    }
    for (int requests = 0; requests < MAX_REQUESTS && cuts < MAX_CUTS; requests++) {
      if (requests > 0) {
        copy.refresh();
      }
      if (!addInternalTopics()) {
        return null;
      }
      copy.catchUp();
      if (lacksInternalTopic()) {
        return null;
      }
      Snapshot snapshot = cut();
      if (snapshot != null) {
        return snapshot;
      }
    }
    problem = "no cut succeeded; in the last try, " + problem;
    return null;
  }

  private CutResult callNext(CutRequest request) throws IOException {
    calls.chooseBroker();
    return calls.call(request);
  }

  private boolean isRejected(CutResult result) {
    problem =
        switch (result.status()) {
          case OK -> "";
          case BUSY -> "another backup had just taken one";
          case FAILED -> "a broker failed";
          case DENIED -> "its user lacks Alter on the cluster";
          case UNSUPPORTED ->
              "a cut needs level %d of tidemark.version, which 'tidemark feature upgrade' sets"
                  .formatted(ClusterFeatures.UPGRADED_FORMAT_LEVEL);
        };
    return !result.isOk();
  }

  private boolean addInternalTopics() throws ClusterException, InterruptedException {
    List<String> missing =
        CoordinatorState.TOPICS.stream().filter(name -> copy.find(name) == null).toList();
    List<String> denials = new ArrayList<>();
    cluster
        .retries
        .call(
            "describe the internal topics",
            () ->
                TopicFacts.describe(
                    cluster.admin, "the cluster", missing, name -> false, denials::add))
        .values()
        .forEach(topic -> copy.addReplayed(coordinators.replay(topic)));
    if (!denials.isEmpty()) {
      problem = "its user lacks Read on " + String.join(" or ", missing);
    }
    return denials.isEmpty();
  }

  private boolean lacksInternalTopic() {
    List<String> failed = CoordinatorState.TOPICS.stream().filter(copy::hasFailed).toList();
    if (!failed.isEmpty()) {
      problem = "it could not read " + String.join(" and ", failed);
    }
    return !failed.isEmpty();
  }

  private @Nullable Snapshot cut() throws IOException, ClusterException, InterruptedException {
    // Before the cut, so that none is ahead of it. A share group may get a record twice anyway.
    var offsets =
        cluster.retries.call(
            "read the share groups' offsets", new MetadataBackup(cluster)::shareOffsets);
    long cutId = random.nextLong();
    long timeMs = System.currentTimeMillis();
    CutResult cut = tryCall(() -> callNext(CutRequest.of(CutRequest.Step.CUT, cutId)));
    if (isRejected(cut)) {
      awaitTurn(cut);
      return null;
    }
    cuts++;
    CutFinish finish = new CutFinish(copy, cut.partitions());
    finish.copyKnown();
    if (finish.problem() == null && !finish.isCovered()) {
      finish.update(
          cluster.retries.call(
              "describe the topics", () -> cluster.describe(finish.changedTopics())));
      boolean _ = addInternalTopics();
      finish.copyKnown();
    }
    var last = new CutRequest(CutRequest.Step.FINISH, cutId, finish.compacted());
    finish.check(tryCall(() -> calls.call(last)).partitions());
    String failure = finish.problem();
    if (failure != null) {
      problem = failure;
      System.err.println("The cut is taken again, since " + failure + ".");
      return null;
    }
    if (lacksInternalTopic()) {
      return null;
    }
    System.out.printf("The cut held commits for %d ms.%n", cut.durationMs());
    coordinators
        .offsetsIn(copy.topicIds())
        .forEach(
            (topic, more) -> offsets.computeIfAbsent(topic, any -> new ArrayList<>()).addAll(more));
    return new Snapshot(
        timeMs, null, finish.partitionCounts(), offsets, coordinators.committedProducers());
  }

  private static CutResult tryCall(Retries.Attempt<CutResult> call) throws InterruptedException {
    try {
      return call.run();
    } catch (IOException | ExecutionException e) {
      System.err.println("Warning: a step of the cut failed: " + FailureText.clause(e) + ".");
      return new CutResult(CutResult.Status.FAILED, 0, List.of());
    }
  }

  private void awaitTurn(CutResult rejection) throws InterruptedException {
    if (rejection.status() != CutResult.Status.BUSY) {
      cuts++;
      return;
    }
    if (rejection.durationMs() >= NOTICE_MS) {
      System.err.printf(
          "Waiting %d s, since the brokers limit how often they hold commits.%n",
          rejection.durationMs() / 1_000);
    }
    Thread.sleep(rejection.durationMs());
  }

  @Override
  public void close() {
    calls.close();
  }
}
