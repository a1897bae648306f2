package dev.tidemark.api.transaction;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.protocol.batch.TransactionMarker;
import dev.tidemark.protocol.field.MarkerFields;
import dev.tidemark.protocol.field.MarkerFields.Sender;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.WriteTxnMarkersResponse;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * WriteTxnMarkers: sent by transaction coordinators, and by an operator who aborts a hanging
 * transaction.
 */
public final class WriteTxnMarkersHandler implements RequestHandler {
  /**
   * A coordinator gets its response after at most this long, and asks again for the unfinished
   * markers. A stalled partition would otherwise hold up its other markers.
   */
  private static final long COORDINATOR_TIMEOUT_MS = 200;

  private static final long OPERATOR_TIMEOUT_MS = 5_000;

  /**
   * The most markers per request, since each is an append on the data shard. A coordinator sends at
   * most a tenth of this.
   */
  private static final int MAX_MARKERS = 10_000;

  private final MarkerWriter writer;
  private final MetadataView view;
  private final Timers timers;
  private final PendingMarkers pending;
  private final Map<Integer, MarkerSequences> sequences = new HashMap<>();

  public WriteTxnMarkersHandler(MarkerWriter writer, MetadataView view, Shard shard) {
    this.writer = writer;
    this.view = view;
    this.timers = shard.timers();
    this.pending = new PendingMarkers(writer::write, shard.clock());
  }

  @Override
  public void handle(Request request) {
    WriteTxnMarkersRequestData data = request.data(WriteTxnMarkersRequestData.class);
    List<TopicPartition> markers =
        data.markers().stream()
            .flatMap(marker -> marker.topics().stream())
            .flatMap(topic ->
                topic.partitionIndexes().stream()
                    .map(index -> new TopicPartition(topic.name(), index)))
            .toList();
    if (markers.size() > MAX_MARKERS) {
      request.fail(Errors.INVALID_REQUEST.exception());
      return;
    }
    Sender sender = MarkerFields.sender(data);
    if (sender != null && !admit(sender, markers)) {
      Probe.TXN_MARKER_OVERTAKEN.reached();
      request.fail(Errors.STALE_BROKER_EPOCH.exception());
      return;
    }
    Response response = new Response(request, sender != null);
    for (WritableTxnMarker marker : data.markers()) {
      for (WritableTxnMarkerTopic topic : marker.topics()) {
        for (int index : topic.partitionIndexes()) {
          response.write(
              new TransactionMarker(
                  new TopicPartition(topic.name(), index),
                  marker.producerId(),
                  marker.producerEpoch(),
                  marker.transactionResult(),
                  marker.coordinatorEpoch(),
                  marker.transactionVersion() >= 2,
                  MarkerFields.leaderEpoch(topic)));
        }
      }
    }
    response.countDown();
  }

  /**
   * Returns false if the sender's broker epoch is stale, or a later request has overtaken this one.
   */
  private boolean admit(Sender sender, List<TopicPartition> markers) {
    BrokerRegistration broker = view.image().cluster().broker(sender.brokerId());
    return broker != null
        && broker.epoch() == sender.brokerEpoch()
        && sequences
            .computeIfAbsent(sender.brokerId(), id -> new MarkerSequences())
            .admit(sender, markers);
  }

  private final class Response {
    private final Request request;
    private final Map<Long, Map<TopicPartition, Errors>> results = new LinkedHashMap<>();
    private final boolean isToCoordinator;
    private final Timers.Timer timeout;
    private int remaining = 1; // one extra, until all writes have started
    private boolean sent;

    Response(Request request, boolean isToCoordinator) {
      this.request = request;
      this.isToCoordinator = isToCoordinator;
      this.timeout =
          timers.schedule(
              isToCoordinator ? COORDINATOR_TIMEOUT_MS : OPERATOR_TIMEOUT_MS, this::send);
    }

    void write(TransactionMarker marker) {
      Map<TopicPartition, Errors> ofProducer =
          results.computeIfAbsent(marker.producerId(), id -> new LinkedHashMap<>());
      if (marker.producerId() < 0 || marker.producerEpoch() < 0) {
        ofProducer.put(marker.partition(), Errors.INVALID_REQUEST);
        return;
      }
      ofProducer.put(marker.partition(), Errors.REQUEST_TIMED_OUT);
      remaining++;
      PendingMarkers.Receiver receiver =
          new PendingMarkers.Receiver() {
            @Override
            public boolean isWaiting() {
              return !sent;
            }

            @Override
            public void accept(Errors result) {
              ofProducer.put(marker.partition(), result);
              countDown();
            }
          };
      TopicImage topic = view.image().topics().getTopic(marker.partition().topic());
      if (isToCoordinator && topic != null) {
        pending.write(topic.id(), marker, receiver);
      } else {
        writer.write(marker, receiver::accept);
      }
    }

    void countDown() {
      if (--remaining == 0) {
        timeout.cancel();
        send();
      }
    }

    private void send() {
      if (!sent) {
        sent = true;
        request.respond(new WriteTxnMarkersResponse(results).data());
      }
    }
  }
}
