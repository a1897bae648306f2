package dev.tidemark.sim.scenario;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.freshness.TokenVerdict;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StoredRecord;
import dev.tidemark.sim.stage.TopicClient;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * A scenario's client of the operations behind the HTTP API, and an external resource that checks
 * fencing tokens.
 */
final class ContractClient {
  static final long TIMEOUT_MS = 5_000;
  private static final String PENDING = "no response yet";
  private static final Comparator<Position> FENCING_ORDER =
      Comparator.comparingInt(Position::leaderEpoch).thenComparingLong(Position::offset);

  private final Map<String, Position> tokens = new HashMap<>();
  private int reads;
  private String lastRead = PENDING;
  private @Nullable Position highestFence;

  void write(ReplicaStage stage, int broker, String name, MemoryRecords batch, short acks) {
    ClusterNode node = ready(stage, broker);
    node.onDataShard(() ->
        node.records()
            .write(
                stage.topic(),
                0,
                batch.buffer(),
                acks,
                TIMEOUT_MS,
                result -> {
                  if (result instanceof RecordResult.Written written
                      && written.position() != null) {
                    tokens.put(name, written.position());
                  }
                }));
    stage.settle();
  }

  Position token(String name) {
    Position token = tokens.get(name);
    if (token == null) {
      throw new InvalidScenarioException(
          "'%s' has no token; only an acknowledged 'write %s to ...' gives one"
              .formatted(name, name));
    }
    return token;
  }

  void startRead(ReplicaStage stage, int broker, ContractRead read) {
    ClusterNode node = ready(stage, broker);
    int number = ++reads;
    lastRead = PENDING;
    node.onDataShard(() ->
        node.records()
            .read(
                read,
                result -> {
                  if (number == reads) {
                    lastRead = describe(result);
                  }
                }));
  }

  String awaitRead(ReplicaStage stage) {
    boolean _ = stage.cluster.scheduler.runUntil(() -> !lastRead.equals(PENDING), 2 * TIMEOUT_MS);
    return lastRead;
  }

  /**
   * Writes to the resource, which keeps the highest token; returns false if the write is rejected.
   */
  boolean useResource(String claim) {
    if (highestFence != null && FENCING_ORDER.compare(token(claim), highestFence) < 0) {
      return false;
    }
    highestFence = token(claim);
    return true;
  }

  private static ClusterNode ready(ReplicaStage stage, int broker) {
    if (!stage.node(broker).isReady()) {
      throw new InvalidScenarioException("broker " + broker + " is down; start it first");
    }
    return stage.node(broker);
  }

  private static String describe(RecordResult result) {
    return switch (result) {
      case RecordResult.Served served -> {
        List<StoredRecord> records =
            StoredRecord.of(MemoryRecords.readableRecords(served.batches()));
        yield StateConditions.text(
            new TopicClient.Read(Errors.NONE, served.highWatermark(), records, 0).values());
      }
      case RecordResult.Redirect redirect -> "a redirect to " + redirect.leaderId();
      case RecordResult.TokenRejected rejected ->
          rejected.verdict().error()
              + (rejected.verdict() == TokenVerdict.LOST_FOR_NOW ? " for now" : "");
      default -> ((RecordResult.Rejected) result).error().name();
    };
  }
}
