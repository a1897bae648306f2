package dev.tidemark.sim.load;

import dev.tidemark.cut.CutField;
import dev.tidemark.cut.CutRequest;
import dev.tidemark.cut.CutResult;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.CutHistory;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** Takes cuts through any broker, as backups do. Some are finished late, and some never. */
public final class CutClient {
  private static final int MAX_PAUSE_MS = 1_500;
  private static final int MAX_COPY_MS = 300;
  private static final int PERCENT_ABANDONED = 10;
  private static final long TIMEOUT_MS = 10_000;

  private final ClusterClient client;
  private final CutHistory history;
  private long cutId;
  private int wholeCuts;
  private boolean isStopped;

  /** Starts cutting. */
  public CutClient(SimulatedCluster cluster, String topic, CutHistory history) {
    this.client = new ClusterClient(cluster, "backup", topic);
    this.history = history;
    client.execute(this::scheduleNext);
  }

  /** The number of cuts so far that had every partition of the topic. */
  public int wholeCuts() {
    return wholeCuts;
  }

  private void scheduleNext() {
    client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), this::cut);
  }

  public void stop() {
    isStopped = true;
  }

  private void cut() {
    if (isStopped) {
      return;
    }
    long requestedAt = history.step();
    int nodeId = client.anyNode();
    cutId++;
    call(
        nodeId,
        CutRequest.of(CutRequest.Step.CUT, cutId),
        response -> {
          CutResult cut = response == null ? null : CutField.resultIn(response);
          if (cut == null || !cut.isOk()) {
            scheduleNext();
            return;
          }
          history.onCut(requestedAt, cut.partitions());
          if (cut.partitions().stream()
              .allMatch(one -> one.isAvailable() || !one.id().topic().equals(client.topic()))) {
            wholeCuts++;
          }
          if (client.randomness().chance(PERCENT_ABANDONED)) {
            scheduleNext();
          } else {
            var finish = new CutRequest(CutRequest.Step.FINISH, cutId, cut.partitions());
            client.after(
                client.randomness().nextInt(MAX_COPY_MS),
                () -> call(nodeId, finish, any -> scheduleNext()));
          }
        });
  }

  private void call(int nodeId, CutRequest request, Consumer<@Nullable ApiMessage> then) {
    client.call(
        nodeId,
        ApiKeys.DESCRIBE_LOG_DIRS,
        CutField.VERSION,
        CutField.request(request),
        TIMEOUT_MS,
        then);
  }
}
