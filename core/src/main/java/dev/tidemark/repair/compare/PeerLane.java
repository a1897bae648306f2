package dev.tidemark.repair.compare;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.log.DigestQuery;
import dev.tidemark.log.RangeDigest;
import dev.tidemark.log.RangeDigest.Status;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.replica.PartitionLeader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Sends calls to one follower broker, with many partitions per request and one request at a time.
 * For a digest call it also computes the leader's digest. Calls are served in order and are bounded
 * in size, so a long log does not starve the others. Owned by the data shard.
 */
final class PeerLane {
  /**
   * Calls are added to a request until they cover at least this many log bytes, so the last call
   * may exceed it.
   */
  static final long MAX_BYTES = 32 << 20;

  private static final long TIMEOUT_MS = 10_000;

  /** The slowest disk read rate that the request timeout allows for. */
  private static final long MIN_BYTES_PER_MS = 10_000;

  /** The time that the request timeout allows for opening and seeking in each call's files. */
  private static final long MS_PER_CALL = 100;

  /**
   * What differs between the lanes to one broker.
   *
   * @param maxCalls the calls per request, whose scans run without a pause between them
   * @param lingerMs how long an idle connection stays open
   */
  record Limits(int maxCalls, long lingerMs) {}

  /** Charges a request, and computes the delay before the next. */
  @FunctionalInterface
  interface Throttle {
    long delayMs(long elapsedMs, long bytesRead, int calls);
  }

  /**
   * The dependencies shared by a shard's lanes. {@code listener} is the inter-broker listener's
   * name.
   */
  record Context(
      int nodeId,
      Shard shard,
      MetadataView view,
      Dialer dialer,
      String listener,
      LocalDigests local) {}

  /**
   * Receives the reply and the leader's digest, which is {@code UNAVAILABLE} unless a digest was
   * requested.
   */
  @FunctionalInterface
  interface Callback {
    void onReply(RangeDigest own, PeerCall.Result reply);
  }

  private static final class Pending {
    final PartitionLeader leader;
    final PeerCall call;
    final long bytes;
    final Callback callback;
    RangeDigest own = RangeDigest.of(Status.UNAVAILABLE);
    PeerCall.Result reply = PeerCall.Result.none(Status.UNAVAILABLE);

    Pending(PartitionLeader leader, PeerCall call, long bytes, Callback callback) {
      this.leader = leader;
      this.call = call;
      this.bytes = bytes;
      this.callback = callback;
    }
  }

  private final Context context;
  private final int brokerId;
  private final Limits limits;
  private final Throttle throttle;

  /** Takes the calls that hold compaction back or narrow a difference, at this lane's expense. */
  private final @Nullable PeerLane express;

  private final ArrayDeque<Pending> queue = new ArrayDeque<>();
  private @Nullable PeerConnection connection;
  private List<Pending> inFlight = List.of();
  private Timers.@Nullable Timer idleTimer;

  /** Halved by a timeout, so that any disk makes progress, and doubled by a prompt response. */
  private int maxCalls;

  private int outstanding;
  private long sentMs;
  private boolean isBusy;
  private boolean isStopped;

  PeerLane(
      Context context, int brokerId, Limits limits, Throttle throttle, @Nullable PeerLane express) {
    this.context = context;
    this.brokerId = brokerId;
    this.limits = limits;
    this.maxCalls = limits.maxCalls;
    this.throttle = throttle;
    this.express = express;
  }

  /**
   * Calls back once, in a later event, unless the lane is stopped. {@code bytes} is an estimate.
   */
  void call(PartitionLeader leader, PeerCall.Operation operation, long bytes, Callback callback) {
    if (express != null
        && operation instanceof PeerCall.Digest digest
        && digest.query().kind() != DigestQuery.Kind.BATCHES) {
      express.call(
          leader,
          operation,
          bytes,
          (own, reply) -> {
            throttle.delayMs(0, own.bytesRead(), 0);
            callback.onReply(own, reply);
          });
      return;
    }
    PeerCall call = new PeerCall(leader.log().id(), leader.leaderEpoch(), operation);
    queue.add(new Pending(leader, call, bytes, callback));
    if (!isBusy) {
      context.shard.timers().schedule(0, this::send);
      isBusy = true;
    }
  }

  /** Whether the broker's release computes digests of compacted records. */
  boolean comparesRecords() {
    return ClusterFeatures.supportsCompactionMarks(context.view.image(), brokerId);
  }

  void stop() {
    isStopped = true;
    queue.clear();
    disconnect();
  }

  private void send() {
    if (isStopped) {
      return;
    }
    if (idleTimer != null) {
      idleTimer.cancel();
    }
    List<Pending> batch = new ArrayList<>();
    long bytes = 0;
    while (!queue.isEmpty() && batch.size() < maxCalls && bytes < MAX_BYTES) {
      Pending next = queue.remove();
      if (next.leader.isStopped() || next.leader.leaderEpoch() != next.call.leaderEpoch()) {
        next.callback.onReply(next.own, next.reply);
      } else {
        batch.add(next);
        bytes += next.bytes;
      }
    }
    if (batch.isEmpty()) {
      isBusy = false;
      idleTimer = context.shard.timers().schedule(limits.lingerMs, this::disconnect);
      return;
    }
    inFlight = batch;
    outstanding = 1;
    sentMs = context.shard.clock().monotonicMs();
    batch.forEach(this::digestLocally);
    request(batch, TIMEOUT_MS + batch.size() * MS_PER_CALL + bytes / MIN_BYTES_PER_MS);
  }

  private void digestLocally(Pending one) {
    if (one.call.operation() instanceof PeerCall.Digest digest) {
      outstanding++;
      context.local.digest(
          one.leader,
          digest.query(),
          own -> {
            one.own = own;
            onPartDone();
          });
    }
  }

  private void request(List<Pending> batch, long timeoutMs) {
    PeerConnection to = connect();
    if (to == null) {
      onPartDone();
      return;
    }
    List<PeerCall> calls = batch.stream().map(one -> one.call).toList();
    to.send(
        ApiKeys.DESCRIBE_LOG_DIRS,
        CompareField.VERSION,
        CompareField.request(new CompareField.Calls(context.nodeId, calls)),
        timeoutMs,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            if (context.shard.clock().monotonicMs() - sentMs < timeoutMs / 4) {
              maxCalls = Math.min(limits.maxCalls, 2 * maxCalls);
            }
            Iterator<PeerCall.Result> replies =
                CompareField.repliesIn((DescribeLogDirsResponseData) response, batch.size())
                    .iterator();
            batch.forEach(one -> one.reply = replies.next());
            onPartDone();
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            if (failure == PeerConnection.Failure.TIMED_OUT) {
              maxCalls = Math.max(1, batch.size() / 2);
            }
            disconnect();
            onPartDone();
          }
        });
  }

  private void onPartDone() {
    if (--outstanding > 0 || isStopped) {
      return;
    }
    List<Pending> done = inFlight;
    inFlight = List.of();
    long bytesRead = done.stream().mapToLong(one -> one.own.bytesRead()).sum();
    long elapsedMs = context.shard.clock().monotonicMs() - sentMs;
    context
        .shard
        .timers()
        .schedule(throttle.delayMs(elapsedMs, bytesRead, done.size()), this::send);
    done.forEach(one -> one.callback.onReply(one.own, one.reply));
  }

  /**
   * Fails the connection after the broker's registration has changed, since its old process may
   * never respond.
   */
  void onBrokerChanged() {
    PeerConnection old = connection;
    connection = null;
    if (old != null) {
      old.failAndClose();
    }
  }

  private @Nullable PeerConnection connect() {
    BrokerRegistration broker = context.view.image().cluster().broker(brokerId);
    Endpoint endpoint =
        broker == null || broker.fenced() ? null : broker.listeners().get(context.listener);
    if (endpoint == null) {
      disconnect();
    } else if (connection == null) {
      connection =
          new PeerConnection(
              context.dialer,
              context.shard.timers(),
              "broker-" + context.nodeId + CompareField.CLIENT_ID_SUFFIX,
              endpoint.host(),
              endpoint.port());
    }
    return connection;
  }

  private void disconnect() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }
}
