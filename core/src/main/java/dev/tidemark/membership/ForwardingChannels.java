package dev.tidemark.membership;

import dev.tidemark.protocol.PeerConnection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.common.message.EnvelopeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The connections that carry forwarded requests. The controller handles one request per connection
 * at a time, and may hold CreateTopics and ElectLeaders until a lease has expired. So instead of
 * queuing a request behind one of those, this class opens another connection, up to a limit.
 */
final class ForwardingChannels {
  private static final int MAX_CHANNELS = 8;

  private final RoutedChannel first;
  private final List<Lane> lanes = new ArrayList<>();

  private static final class Lane {
    final RoutedChannel channel;

    /** The requests in flight that the controller may hold. */
    int delayable;

    Lane(RoutedChannel channel) {
      this.channel = channel;
    }
  }

  ForwardingChannels(RoutedChannel first) {
    this.first = first;
    lanes.add(new Lane(first));
  }

  /** {@code api} is the API of the request in the envelope. */
  void send(
      ApiKeys api,
      EnvelopeRequestData envelope,
      long timeoutMs,
      PeerConnection.ResponseHandler callback) {
    Lane lane = leastDelayed();
    int count = api == ApiKeys.CREATE_TOPICS || api == ApiKeys.ELECT_LEADERS ? 1 : 0;
    lane.delayable += count;
    lane.channel.send(
        ApiKeys.ENVELOPE,
        envelope,
        timeoutMs,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            lane.delayable -= count;
            callback.onResponse(response);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            lane.delayable -= count;
            callback.onFailed(failure);
          }
        });
  }

  private Lane leastDelayed() {
    Lane best = Collections.min(lanes, Comparator.comparingInt(lane -> lane.delayable));
    if (best.delayable > 0 && lanes.size() < MAX_CHANNELS) {
      best = new Lane(first.newSibling());
      lanes.add(best);
    }
    return best;
  }
}
