package dev.tidemark.membership;

import dev.tidemark.controller.loop.RoundRobinQueue;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.shard.Failures;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The connections that carry forwarded requests. The controller handles one request per connection
 * at a time, and may hold CreateTopics and ElectLeaders until a lease has expired. So each request
 * gets a connection to itself, which also lets requests share a commit. Clients take turns, and
 * none gets more than half of the connections.
 */
final class ForwardingChannels {
  private static final int MAX_CHANNELS = 16;
  private static final int MAX_WAITING = 10_000;

  private final RoutedChannel first;
  private final ArrayDeque<RoutedChannel> idle = new ArrayDeque<>();
  private final RoundRobinQueue<String, Waiting> waiting = new RoundRobinQueue<>(MAX_WAITING);

  /** The client of each request in flight. */
  private final List<String> inFlight = new ArrayList<>();

  /** A request to forward. */
  interface Call extends PeerConnection.ResponseHandler {
    /** Sends the request; returns false if it has ended while it waited. */
    boolean sendOn(ControllerChannel channel, PeerConnection.ResponseHandler callback);

    void reject(RuntimeException cause);
  }

  private record Waiting(String client, Call call) {}

  ForwardingChannels(RoutedChannel first) {
    this.first = first;
    idle.add(first);
  }

  void submit(String client, Call call) {
    Waiting evicted = waiting.add(client, new Waiting(client, call));
    if (evicted != null) {
      evicted
          .call()
          .reject(
              new ThrottlingQuotaExceededException(
                  "%d requests wait for the controller, and no client has more than this one; try again"
                      .formatted(MAX_WAITING)));
    }
    sendWaiting();
  }

  private void sendWaiting() {
    while (inFlight.size() < MAX_CHANNELS) {
      Waiting next =
          waiting.poll(client -> Collections.frequency(inFlight, client) < MAX_CHANNELS / 2);
      if (next == null) {
        return;
      }
      new Sending(next, idle.isEmpty() ? first.newSibling() : idle.pop()).start();
    }
  }

  /** One request's use of a connection. */
  private final class Sending implements PeerConnection.ResponseHandler {
    private final Waiting request;
    private final RoutedChannel channel;
    private boolean isReleased;

    Sending(Waiting request, RoutedChannel channel) {
      this.request = request;
      this.channel = channel;
    }

    void start() {
      inFlight.add(request.client());
      // An exception must not fail the request whose event is running.
      Failures.contain(
          () -> {
            if (!request.call().sendOn(channel, this)) {
              release();
            }
          },
          e -> {
            release();
            request.call().reject(e);
          });
    }

    /** Returns false if the request has ended before. */
    private boolean release() {
      if (isReleased) {
        return false;
      }
      isReleased = true;
      inFlight.remove(request.client());
      idle.push(channel);
      return true;
    }

    @Override
    public void onResponse(ApiMessage response) {
      if (release()) {
        request.call().onResponse(response);
        sendWaiting();
      }
    }

    @Override
    public void onFailed(PeerConnection.Failure failure) {
      if (release()) {
        request.call().onFailed(failure);
        sendWaiting();
      }
    }
  }
}
