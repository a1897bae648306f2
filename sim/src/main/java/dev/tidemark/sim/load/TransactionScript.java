package dev.tidemark.sim.load;

import dev.tidemark.sim.TransactionRequests;
import dev.tidemark.sim.TransactionRequests.Call;
import dev.tidemark.sim.check.ReplicaHealth;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * Commits transactions of one record. The first request of each succeeds only after the previous
 * one's marker is committed, so the markers are timed too.
 */
final class TransactionScript implements BystanderScript {
  private static final String ID = "onlooker";
  private static final int TIMEOUT_MS = 60_000;

  private final ClusterClient client;
  private final ReplicaHealth health;
  private TransactionRequests producer;

  /** Kept for retries, which must have the same sequence number. */
  private Call call;

  TransactionScript(ClusterClient client, ReplicaHealth health, boolean version2) {
    this.client = client;
    this.health = health;
    this.producer = new TransactionRequests(ID, Bystander.TOPIC, version2);
    this.call = producer.init(TIMEOUT_MS);
    client.expect(Transactor.EXPECTED);
  }

  private TopicPartition state() {
    return health.partitionFor(Topic.TRANSACTION_STATE_TOPIC_NAME, ID);
  }

  @Override
  public List<TopicPartition> partitions() {
    return List.of(Bystander.DATA, state());
  }

  @Override
  public int successesToRecover() {
    return producer.isVersion2() ? 3 : 4; // from any step, these include a whole marker
  }

  @Override
  public Step next(int successes) {
    return new Step(call.api() == ApiKeys.PRODUCE ? Bystander.DATA : state(), call);
  }

  @Override
  public Result onResponse(@Nullable ApiMessage response) {
    Errors error = TransactionRequests.errorOf(response);
    if (response == null || error.exception() instanceof RetriableException) {
      return Result.RETRY;
    }
    if (error != Errors.NONE) {
      // The transaction or its id has expired, and a new producer id may need the controller.
      producer = new TransactionRequests(ID, Bystander.TOPIC, producer.isVersion2());
      call = producer.init(TIMEOUT_MS);
      return Result.SETUP;
    }
    producer.onSuccess(response);
    ApiKeys served = call.api();
    call =
        switch (served) {
          case ADD_PARTITIONS_TO_TXN -> produce();
          case PRODUCE -> producer.end(true);
          default -> producer.isVersion2() ? produce() : producer.addPartition(0);
        };
    return switch (served) {
      case INIT_PRODUCER_ID -> Result.SETUP;
      case END_TXN -> Result.COMMITTED;
      default -> Result.SERVED;
    };
  }

  private Call produce() {
    var record = new SimpleRecord(client.wallMs(), new byte[1], new byte[1]);
    return producer.produce(0, Requests.ACKS_ALL, producer.batch(0, record));
  }
}
