package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.RequestFault;
import dev.tidemark.testkit.spi.RequestFault.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Injects faults into the client requests of one API, on all brokers. Requests between brokers are
 * not affected. Responses are sent in request order, so a delayed response also delays the later
 * ones on its connection.
 *
 * <pre>{@code
 * try (Fault held = cluster.requests("PRODUCE").holdAnswers()) {
 *   producer.send(order);
 *   held.await(1); // appended to the log, but not yet acknowledged
 * }
 * }</pre>
 */
public final class ClientRequests {
  private static final List<String> WITH_PARTITIONS =
      List.of(
          "PRODUCE",
          "FETCH",
          "LIST_OFFSETS",
          "OFFSET_COMMIT",
          "OFFSET_FETCH",
          "OFFSET_DELETE",
          "OFFSET_FOR_LEADER_EPOCH",
          "DELETE_RECORDS",
          "DESCRIBE_PRODUCERS");

  private final TidemarkCluster cluster;
  private final Disruptions disruptions;
  private final RequestFault.Filter filter;

  ClientRequests(TidemarkCluster cluster, Disruptions disruptions, RequestFault.Filter filter) {
    this.cluster = cluster;
    this.disruptions = disruptions;
    this.filter = filter;
  }

  /**
   * Selects only the requests that include this partition. In a Fetch, an injected error applies to
   * this partition alone; in other requests, to all of their partitions.
   */
  public ClientRequests about(String topic, int partition) {
    if (!WITH_PARTITIONS.contains(filter.api())) {
      throw new IllegalArgumentException(
          "%s requests cannot be selected by partition, only %s can; remove about(...)"
              .formatted(filter.api(), String.join(", ", WITH_PARTITIONS)));
    }
    PartitionState _ = cluster.state(topic, partition); // rejects an unknown partition
    return new ClientRequests(
        cluster,
        disruptions,
        new RequestFault.Filter(filter.api(), topic, partition, filter.clientId()));
  }

  /** Selects only the requests with this {@code client.id}. */
  public ClientRequests of(String clientId) {
    return new ClientRequests(
        cluster,
        disruptions,
        new RequestFault.Filter(filter.api(), filter.topic(), filter.partition(), clientId));
  }

  /** Handles the requests, but holds their responses until the fault is closed. */
  public Fault holdAnswers() {
    return inject(Kind.HOLD, Integer.MAX_VALUE, null, 0);
  }

  /**
   * Rejects the next {@code count} requests with an error, without handling them.
   *
   * @param error the name in Kafka's {@code Errors}, e.g. {@code NOT_ENOUGH_REPLICAS}
   */
  public Fault refuseNext(int count, String error) {
    return inject(Kind.REFUSE, count, error, 0);
  }

  /** Handles the next {@code count} requests, but responds with an error. */
  public Fault answerNext(int count, String error) {
    return inject(Kind.ANSWER, count, error, 0);
  }

  /** Handles the next {@code count} requests, but closes the connection instead of responding. */
  public Fault dropNextAnswers(int count) {
    return inject(Kind.DROP, count, null, 0);
  }

  /** Handles the next {@code count} requests, but delays their responses. */
  public Fault delayNextAnswers(int count, Duration by) {
    return inject(Kind.DELAY, count, null, Math.max(1, by.toMillis()));
  }

  private Fault inject(Kind kind, int count, @Nullable String error, long delayMs) {
    if (count < 1) {
      throw new IllegalArgumentException(
          "the request count must be at least 1, not %d".formatted(count));
    }
    String errorName = error == null ? "" : cluster.errorName(error);
    RequestFault fault =
        new RequestFault(
            filter, kind, errorName, delayMs, new AtomicInteger(count), new AtomicInteger());
    cluster.run(() -> disruptions.add(fault));
    return new Fault(
        cluster,
        describe(fault),
        fault.times()::get,
        () -> cluster.run(() -> disruptions.remove(fault)));
  }

  private static String describe(RequestFault fault) {
    RequestFault.Filter of = fault.filter();
    String effect =
        switch (fault.kind()) {
          case HOLD -> "has its response held";
          case REFUSE -> "is rejected with " + fault.error();
          case ANSWER -> "is handled, but fails with " + fault.error();
          case DROP -> "is handled, but its response is dropped";
          case DELAY -> "has its response delayed by " + fault.delayMs() + " ms";
        };
    return "a %s request%s%s %s"
        .formatted(
            of.api(),
            of.topic() == null ? "" : " for " + of.topic() + "-" + of.partition(),
            of.clientId() == null ? "" : " from " + of.clientId(),
            effect);
  }
}
