package dev.tidemark.transaction;

import dev.tidemark.env.Probe;
import dev.tidemark.peer.BrokerQueues;
import dev.tidemark.peer.InterBroker;
import dev.tidemark.protocol.batch.TransactionMarker;
import dev.tidemark.protocol.field.MarkerFields;
import dev.tidemark.shard.Failures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the markers of decided transactions to the leaders of their partitions. Retries until each
 * marker is committed or the coordinator resigns. Owned by the data shard.
 */
public final class MarkerSender {
  private static final Logger LOG = LoggerFactory.getLogger(MarkerSender.class);
  private static final short REQUEST_VERSION = 2;
  private static final long MIN_BACKOFF_MS = 5;
  private static final long MAX_BACKOFF_MS = 500;

  private final InterBroker peers;
  private final BiConsumer<TransactionMarker, Consumer<Errors>> localWriter;
  private final BrokerQueues<Attempt> queues;
  private @Nullable List<Delivery> held;
  private long sequence;

  /** {@code localWriter} appends the markers for partitions that this broker leads. */
  public MarkerSender(
      InterBroker peers, BiConsumer<TransactionMarker, Consumer<Errors>> localWriter) {
    this.peers = peers;
    this.localWriter = localWriter;
    this.queues = new BrokerQueues<>(peers, "transactions", new Requests());
  }

  /** Runs {@code done} in a later event, once every partition has committed its marker. */
  void send(TransactionRecord prepared, StateLog coordinator, Runnable done) {
    Delivery delivery = new Delivery(prepared, coordinator, done);
    if (held == null) {
      delivery.start();
    } else {
      held.add(delivery);
    }
  }

  void hold(boolean hold) {
    if (hold && held == null) {
      held = new ArrayList<>();
    } else if (!hold && held != null) {
      held.forEach(delivery -> peers.shard().execute(delivery::start));
      held = null;
    }
  }

  public void stop() {
    queues.stop();
  }

  private record Attempt(Delivery delivery, TransactionMarker marker, long backoffMs) {}

  /** The markers of one transaction. */
  private final class Delivery {
    private final TransactionRecord prepared;
    private final StateLog coordinator;
    private final Runnable done;
    private int missing;

    Delivery(TransactionRecord prepared, StateLog coordinator, Runnable done) {
      this.prepared = prepared;
      this.coordinator = coordinator;
      this.done = done;
    }

    void start() {
      missing = prepared.partitions().size() + 1;
      prepared.partitions().forEach(partition -> route(partition, MIN_BACKOFF_MS));
      countDown();
    }

    private void route(TopicPartition partition, long backoffMs) {
      if (coordinator.isStopped()) {
        return;
      }
      PartitionRegistration state = TopicPartitions.find(peers.view().image(), partition);
      if (state == null) {
        // The partition was deleted. It cannot just be too new for this broker's metadata: any
        // topic that an earlier coordinator knew was created before this coordinator's election.
        countDown();
        return;
      }
      TransactionMarker marker =
          new TransactionMarker(
              partition,
              prepared.producer().id(),
              prepared.producer().epoch(),
              prepared.isCommit(),
              coordinator.coordinatorEpoch(),
              prepared.bumpsEpoch(),
              state.leaderEpoch);
      Attempt attempt = new Attempt(this, marker, backoffMs);
      if (state.leader == peers.nodeId()) {
        localWriter.accept(marker, error -> onLocalResult(attempt, error));
      } else if (state.hasLeader()) {
        queues.add(state, attempt);
      } else {
        onResult(attempt, Errors.LEADER_NOT_AVAILABLE);
      }
    }

    /**
     * Runs in the event of whichever request commits the marker. An exception fails only that
     * request, and no timeout would send this marker again, so the coordinator reloads.
     */
    private void onLocalResult(Attempt attempt, Errors error) {
      Failures.change(() -> onResult(attempt, error), coordinator::failUnexpectedly);
    }

    void onResult(Attempt attempt, Errors error) {
      TopicPartition partition = attempt.marker().partition();
      if (error == Errors.NONE) {
        countDown();
      } else if (error == Errors.INVALID_PRODUCER_EPOCH) {
        // No retry can succeed, and waiting would block the transactional id forever.
        LOG.warn(
            "{} rejected the marker of producer {}, because it has seen a later epoch than {}",
            partition,
            prepared.producer().id(),
            prepared.producer().epoch());
        countDown();
      } else {
        Probe.TXN_MARKER_RETRIED.reached();
        long nextMs = Math.min(MAX_BACKOFF_MS, 2 * attempt.backoffMs());
        peers.shard().timers().schedule(attempt.backoffMs(), () -> route(partition, nextMs));
      }
    }

    private void countDown() {
      if (--missing == 0) {
        peers.shard().execute(done);
      }
    }
  }

  private record Key(long producerId, TopicPartition partition) {}

  private final class Requests implements BrokerQueues.Codec<Attempt> {
    @Override
    public Key key(Attempt attempt) {
      return new Key(attempt.marker().producerId(), attempt.marker().partition());
    }

    @Override
    public short version(ApiKeys api) {
      return REQUEST_VERSION;
    }

    @Override
    public ApiMessage request(List<Attempt> batch) {
      WriteTxnMarkersRequestData request = new WriteTxnMarkersRequestData();
      batch.forEach(attempt -> request.markers().add(entry(attempt.marker())));
      MarkerFields.setSender(
          request,
          new MarkerFields.Sender(peers.nodeId(), peers.brokerEpoch().getAsLong(), ++sequence));
      return request;
    }

    private static WritableTxnMarker entry(TransactionMarker marker) {
      WritableTxnMarkerTopic topic =
          new WritableTxnMarkerTopic()
              .setName(marker.partition().topic())
              .setPartitionIndexes(List.of(marker.partition().partition()));
      MarkerFields.setLeaderEpoch(topic, marker.leaderEpoch());
      return new WritableTxnMarker()
          .setProducerId(marker.producerId())
          .setProducerEpoch(marker.producerEpoch())
          .setTransactionResult(marker.commit())
          .setCoordinatorEpoch(marker.coordinatorEpoch())
          .setTransactionVersion((byte) (marker.version2() ? 2 : 0))
          .setTopics(List.of(topic));
    }

    @Override
    public void onResponse(List<Attempt> batch, @Nullable ApiMessage response) {
      Map<Key, Errors> results = new HashMap<>();
      if (response instanceof WriteTxnMarkersResponseData data) {
        for (WritableTxnMarkerResult marker : data.markers()) {
          for (WritableTxnMarkerTopicResult topic : marker.topics()) {
            for (WritableTxnMarkerPartitionResult result : topic.partitions()) {
              TopicPartition partition = new TopicPartition(topic.name(), result.partitionIndex());
              results.put(
                  new Key(marker.producerId(), partition), Errors.forCode(result.errorCode()));
            }
          }
        }
      }
      for (Attempt attempt : batch) {
        attempt
            .delivery()
            .onResult(attempt, results.getOrDefault(key(attempt), Errors.NETWORK_EXCEPTION));
      }
    }
  }
}
