package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.TransactionRequests;
import dev.tidemark.sim.TransactionRequests.Call;
import dev.tidemark.sim.check.TransactionHistory;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.jspecify.annotations.Nullable;

/** An application with one transactional id. Its instances crash, stall and replace each other. */
abstract class TransactionalApp {
  private static final int MAX_TIMEOUT_MS = 6_000;
  private static final int MIN_TIMEOUT_MS = 1_000;

  /**
   * The share of instances that use the old protocol, as during a rolling upgrade of the
   * application's client library.
   */
  private static final int PERCENT_OLD_INSTANCES = 20;

  /** Endings that make an id long, or need more than one byte per character. */
  private static final List<String> ID_ENDINGS =
      List.of("", "", " /\0\u00e9\ud83c\udf0a", "-".repeat(200));

  final ClusterClient client;
  final TransactionHistory history;
  final int timeoutMs;
  private final String id;
  private final boolean version2;
  private final Map<CoordinatorType, Integer> coordinators = new EnumMap<>(CoordinatorType.class);
  private final Map<Long, Short> newestEpochs = new HashMap<>();
  private @Nullable Transactor current;

  private boolean quiesced;
  private boolean mayExpire;

  TransactionalApp(
      SimulatedCluster cluster, String name, boolean version2, TransactionHistory history) {
    this.client = new ClusterClient(cluster, name, TransactionHistory.TOPIC);
    client.expect(Transactor.EXPECTED);
    this.id = name + client.pick(ID_ENDINGS);
    this.history = history;
    this.version2 = version2;
    this.timeoutMs = MIN_TIMEOUT_MS + client.randomness().nextInt(MAX_TIMEOUT_MS - MIN_TIMEOUT_MS);
    client.execute(() -> replaceInstance(0));
  }

  /** Runs one transaction on an initialized producer. */
  abstract void transact(Transactor producer);

  /**
   * Stops the client-side faults: no more instances crash or stall, and no more requests are
   * delayed or repeated.
   */
  final void quiesce() {
    quiesced = true;
  }

  final void expectExpiry() {
    mayExpire = true;
  }

  /** Whether a partition may expire the producer's sequence numbers between two transactions. */
  final boolean mayExpire() {
    return mayExpire;
  }

  /** Whether a partition may have lost acknowledged records of an open transaction. */
  boolean mayLoseRecords() {
    return false;
  }

  /** The transactional id, which is also the group id. */
  final String id() {
    return id;
  }

  /** Randomly decides whether to inject a client-side fault. */
  final boolean misbehaves(int percent) {
    return !quiesced && client.randomness().chance(percent);
  }

  final void replaceInstance(int afterMs) {
    boolean usesVersion2 = version2 && !misbehaves(PERCENT_OLD_INSTANCES);
    current = new Transactor(this, new TransactionRequests(id, client.topic(), usesVersion2));
    client.after(afterMs, current::next);
  }

  final boolean isCurrent(Transactor instance) {
    return instance == current;
  }

  final void onInitialized(long producerId, short epoch) {
    newestEpochs.merge(producerId, epoch, (one, other) -> one > other ? one : other);
  }

  final boolean isFenced(long producerId, short epoch) {
    return epoch < newestEpochs.getOrDefault(producerId, epoch);
  }

  /** The node that a request goes to; null until it is looked up. */
  final @Nullable Integer nodeFor(Call call) {
    if (call.data() instanceof ProduceRequestData produce) {
      return client.leaderOf(produce.topicData().iterator().next().partitionData().get(0).index());
    }
    return coordinators.get(coordinatorType(call));
  }

  /** Looks up the node again, after a request to it failed. */
  final void refreshNodeFor(Call failed, Runnable then) {
    if (failed.api() == ApiKeys.PRODUCE) {
      client.refresh();
      then.run();
      return;
    }
    CoordinatorType type = coordinatorType(failed);
    Call find = TransactionRequests.findCoordinator(type, id);
    client.call(
        client.anyNode(),
        find.api(),
        find.version(),
        find.data(),
        response -> {
          if (response instanceof FindCoordinatorResponseData found && found.errorCode() == 0) {
            coordinators.put(type, found.nodeId());
          }
          then.run();
        });
  }

  private static CoordinatorType coordinatorType(Call call) {
    return call.api() == ApiKeys.TXN_OFFSET_COMMIT || call.api() == ApiKeys.OFFSET_FETCH
        ? CoordinatorType.GROUP
        : CoordinatorType.TRANSACTION;
  }
}
