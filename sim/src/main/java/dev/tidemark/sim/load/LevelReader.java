package dev.tidemark.sim.load;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.freshness.RecordResult.TokenRejected;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.ReadChecks;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Reads a topic at any broker through the operations behind the HTTP API, with a drawn consistency
 * level, isolation level and offset. Its tokens come from earlier reads, so all of them are
 * committed.
 */
public final class LevelReader {
  private static final int MAX_PAUSE_MS = 500;
  private static final int MAX_BYTES = 2_000;
  private static final int TIMEOUT_MS = 500;
  private static final int MAX_TOKENS = 10;
  private static final List<Long> BOUNDS_MS = List.of(ContractRead.UNBOUNDED, 0L, 500L);

  private final ClusterClient client;
  private final SeededRandomness randomness;
  private final int partitions;
  private final ReadChecks checks;
  private final List<Position> tokens = new ArrayList<>();

  public LevelReader(SimulatedCluster cluster, String topic, int partitions, ReadChecks checks) {
    this.client = new ClusterClient(cluster, "levels-" + topic, topic);
    this.randomness = client.randomness();
    this.partitions = partitions;
    this.checks = checks;
    client.after(MAX_PAUSE_MS, this::next);
  }

  private void next() {
    ClusterNode node = client.pick(client.nodes());
    if (node.isReady()) {
      ContractRead read = draw();
      node.onDataShard(() -> {
        ReadChecks.Arrival arrival = checks.arrive(read.topic(), read.partition());
        node.records()
            .read(read, result -> client.execute(() -> onResult(node, arrival, read, result)));
      });
    }
    client.after(1 + randomness.nextInt(MAX_PAUSE_MS), this::next);
  }

  private ContractRead draw() {
    Position token = tokens.isEmpty() || randomness.chance(40) ? null : client.pick(tokens);
    long offset =
        token == null || randomness.chance(30)
            ? client.pick(List.of(ContractRead.EARLIEST, ContractRead.LATEST))
            : randomness.nextInt((int) token.offset() + 2);
    return new ContractRead(
        client.topic(),
        token == null ? randomness.nextInt(partitions) : token.partition(),
        offset,
        1 + randomness.nextInt(MAX_BYTES),
        client.pick(BOUNDS_MS),
        token,
        randomness.chance(15),
        randomness.chance(50),
        TIMEOUT_MS);
  }

  private void onResult(
      ClusterNode node, ReadChecks.Arrival arrival, ContractRead read, RecordResult result) {
    if (result instanceof Served served) {
      checks.onServed(node.host(), arrival, read, served);
      if (served.position() != null) {
        if (tokens.size() == MAX_TOKENS) {
          tokens.remove(randomness.nextInt(MAX_TOKENS));
        }
        tokens.add(served.position());
      }
    } else if (result instanceof TokenRejected rejected) {
      checks.onRejected(node.host(), arrival, Objects.requireNonNull(read.token()), rejected);
    } else if (result instanceof RecordResult.Rejected rejected) {
      client.checkError(read, rejected);
    }
  }
}
