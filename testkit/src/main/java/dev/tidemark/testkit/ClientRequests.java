package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.RequestFault;
import dev.tidemark.testkit.spi.RequestFault.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one API that clients send to any broker; what can become of them. Brokers' own
 * requests are not among them. Answers leave in the order of the requests, so on the same
 * connection all behind one that waits are late as well.
 *
 * <pre>{@code
 * try (Fault held = cluster.requests("PRODUCE").holdAnswers()) {
 *   producer.send(order);
 *   held.await(1); // it is in the log, and the producer does not know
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
   * Only those that are about this partition, among others perhaps. An error in a fetch is for this
   * partition alone; in other requests it is for all that they name.
   */
  public ClientRequests about(String topic, int partition) {
    if (!WITH_PARTITIONS.contains(filter.api())) {
      throw new IllegalArgumentException(
          "requests of %s cannot be told by partition, only those of %s; leave about(...) out"
              .formatted(filter.api(), String.join(", ", WITH_PARTITIONS)));
    }
    PartitionState unused = cluster.state(topic, partition); // refuses one that there is not
    return new ClientRequests(
        cluster,
        disruptions,
        new RequestFault.Filter(filter.api(), topic, partition, filter.clientId()));
  }

  /** Only those of the client that has this {@code client.id}. */
  public ClientRequests of(String clientId) {
    return new ClientRequests(
        cluster,
        disruptions,
        new RequestFault.Filter(filter.api(), filter.topic(), filter.partition(), clientId));
  }

  /** They are carried out, and their answers wait until the fault is closed. */
  public Fault holdAnswers() {
    return begin(Kind.HOLD, Integer.MAX_VALUE, null, 0);
  }

  /**
   * The next ones are not carried out but answered with an error.
   *
   * @param error its name in Kafka's {@code Errors}, e.g. {@code NOT_ENOUGH_REPLICAS}
   */
  public Fault refuseNext(int count, String error) {
    return begin(Kind.REFUSE, count, error, 0);
  }

  /** The next ones are carried out, and answered with an error all the same. */
  public Fault answerNext(int count, String error) {
    return begin(Kind.ANSWER, count, error, 0);
  }

  /** The next ones are carried out, and the connection ends before the client has the answer. */
  public Fault dropNextAnswers(int count) {
    return begin(Kind.DROP, count, null, 0);
  }

  /** The next ones are carried out, and answered late. */
  public Fault delayNextAnswers(int count, Duration by) {
    return begin(Kind.DELAY, count, null, Math.max(1, by.toMillis()));
  }

  private Fault begin(Kind kind, int count, @Nullable String error, long delayMs) {
    if (count < 1) {
      throw new IllegalArgumentException(
          "a fault for %d requests is none; give at least 1".formatted(count));
    }
    String known = error == null ? "" : cluster.errorName(error);
    RequestFault fault =
        new RequestFault(
            filter, kind, known, delayMs, new AtomicInteger(count), new AtomicInteger());
    cluster.run(() -> disruptions.begin(fault));
    return new Fault(
        cluster,
        describe(fault),
        fault.times()::get,
        () -> cluster.run(() -> disruptions.end(fault)));
  }

  private static String describe(RequestFault fault) {
    RequestFault.Filter of = fault.filter();
    String what =
        switch (fault.kind()) {
          case HOLD -> "is answered only later";
          case REFUSE -> "is refused with " + fault.error();
          case ANSWER -> "is carried out and answered with " + fault.error();
          case DROP -> "is carried out and its answer lost";
          case DELAY -> "is answered " + fault.delayMs() + " ms late";
        };
    return "a %s request%s%s %s"
        .formatted(
            of.api(),
            of.topic() == null ? "" : " about " + of.topic() + "-" + of.partition(),
            of.clientId() == null ? "" : " of " + of.clientId(),
            what);
  }
}
