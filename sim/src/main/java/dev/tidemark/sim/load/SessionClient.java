package dev.tidemark.sim.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.freshness.RecordResult.TokenRejected;
import dev.tidemark.freshness.RecordResult.Written;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.check.ReadChecks;
import dev.tidemark.sim.check.StoredRecord;
import dev.tidemark.virtual.SeededRandomness;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Writes records to get tokens, and reads at every consistency level, at any broker. It calls the
 * operations behind the HTTP API directly, so it also reaches isolated brokers.
 */
public final class SessionClient {
  private static final String NAME = "session";
  private static final int MAX_PAUSE_MS = 120;
  private static final int TIMEOUT_MS = 1_000;
  private static final int MAX_BYTES = 500;
  private static final int MAX_TOKENS = 20;
  private static final List<Long> BOUNDS_MS = List.of(ContractRead.UNBOUNDED, 0L, 0L, 100L, 2_000L);

  private final ClusterClient client;
  private final SeededRandomness random;
  private final List<PartitionHistory> histories;
  private final ReadChecks checks;
  private final int writtenPartitions;
  private final List<Position> tokens = new ArrayList<>();

  private long written;
  private boolean quiesced;

  SessionClient(
      SimulatedCluster cluster,
      String topic,
      List<PartitionHistory> histories,
      int writtenPartitions,
      ReadChecks checks) {
    this.client = new ClusterClient(cluster, NAME, topic);
    this.random = client.randomness();
    this.histories = histories;
    this.checks = checks;
    this.writtenPartitions = writtenPartitions;
    histories.forEach(history -> history.allowReordering(NAME));
    client.execute(this::next);
  }

  void stopWriting() {
    quiesced = true;
  }

  private void next() {
    ClusterNode node = client.pick(client.nodes());
    if (node.isReady()) {
      if (!quiesced && random.chance(35)) {
        write(node);
      } else {
        read(node);
      }
    }
    client.after(1 + random.nextInt(MAX_PAUSE_MS), this::next);
  }

  private void write(ClusterNode node) {
    int partition = random.nextInt(writtenPartitions);
    short acks = (short) (random.chance(70) ? 1 : -1);
    String key = NAME + "-" + written++;
    ByteBuffer batch =
        MemoryRecords.withRecords(
                Compression.NONE,
                new SimpleRecord(client.wallMs(), key.getBytes(UTF_8), new byte[1]))
            .buffer();
    Consumer<RecordResult> done =
        result -> {
          if (result instanceof Written ack && ack.position() != null) {
            if (acks == 1) {
              histories.get(partition).acknowledgedByLeader(node.id(), ack.baseOffset(), key);
            } else {
              histories.get(partition).acknowledged(ack.baseOffset(), key);
              checks.requireCommitted(node.host(), client.topic(), ack.position());
            }
            remember(ack.position());
          }
        };
    node.onDataShard(() ->
        node.records()
            .write(
                client.topic(),
                partition,
                batch,
                acks,
                TIMEOUT_MS,
                result -> client.execute(() -> done.accept(result))));
  }

  /**
   * Keeps a token, evicting a random one if the list is full, so that some tokens outlive several
   * failovers.
   */
  private void remember(Position token) {
    if (tokens.size() == MAX_TOKENS) {
      tokens.remove(random.nextInt(MAX_TOKENS));
    }
    tokens.add(token);
  }

  private void read(ClusterNode node) {
    Position token =
        tokens.isEmpty() || random.chance(50)
            ? null
            : random.chance(30) ? tokens.get(tokens.size() - 1) : client.pick(tokens);
    int partition = token == null ? random.nextInt(histories.size()) : token.partition();
    long offset = token == null || random.chance(30) ? ContractRead.LATEST : token.offset();
    long boundMs =
        token != null && random.chance(70) ? ContractRead.UNBOUNDED : client.pick(BOUNDS_MS);
    ContractRead read =
        new ContractRead(
            client.topic(),
            partition,
            offset,
            MAX_BYTES,
            boundMs,
            token,
            random.chance(15),
            false,
            TIMEOUT_MS);
    node.onDataShard(() -> {
      ReadChecks.Arrival arrival = checks.arrive(client.topic(), partition);
      node.records()
          .read(read, result -> client.execute(() -> onResult(node.host(), arrival, read, result)));
    });
  }

  private void onResult(
      String host, ReadChecks.Arrival arrival, ContractRead read, RecordResult result) {
    PartitionHistory history = histories.get(read.partition());
    if (result instanceof Served served) {
      checks.onServed(host, arrival, read, served);
      MemoryRecords.readableRecords(served.batches())
          .records()
          .forEach(record -> history.seen(record.offset(), StoredRecord.keyOf(record)));

      if (served.position() != null && random.chance(5)) {
        remember(served.position());
      }
    } else if (result instanceof TokenRejected rejected) {
      checks.onRejected(host, arrival, Objects.requireNonNull(read.token()), rejected);
    } else if (result instanceof RecordResult.Rejected rejected) {
      client.checkError(read, rejected);
    }
  }
}
