package dev.tidemark.replica.fetch;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.protocol.ResponseEncoder;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PolledLeader;
import dev.tidemark.virtual.FrameBytes;
import dev.tidemark.virtual.VirtualTimers;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;

/** Carries serialized fetches to the leader's session and back, with latency in each direction. */
final class Wire implements LeaderConnection {
  static final long LATENCY_MS = 1;
  private static final short VERSION = ApiKeys.FETCH.latestVersion();

  private final TwoBrokers brokers;
  private final ReplicaFetchSession session;
  private final VirtualTimers timers;
  final List<FetchRequestData> requests = new ArrayList<>();
  final List<FetchResponseData> responses = new ArrayList<>();
  boolean cut;

  /** Additional latency of responses. */
  long delayMs;

  long oneWayMs = LATENCY_MS;
  long bytesPerMs = Long.MAX_VALUE;
  int mostInFlight;
  Consumer<FetchResponseData> beforeDelivery = response -> {};
  private final ArrayDeque<Runnable> queued = new ArrayDeque<>();
  private boolean isServing;
  private boolean isBroken;
  private int inFlight;
  private int connection;
  private long lastArrivalMs;

  Wire(TwoBrokers brokers, ReplicaFetchSession session) {
    this.brokers = brokers;
    this.session = session;
    this.timers = brokers.timers;
  }

  @Override
  public void fetch(FetchRequestData request, FetchReply reply) {
    requests.add(request);
    FetchRequestData sent =
        new FetchRequestData(MessageUtil.toByteBufferAccessor(request, VERSION), VERSION);
    mostInFlight = Math.max(mostInFlight, ++inFlight);
    int used = connection;
    timers.schedule(
        oneWayMs,
        () -> {
          if (used == connection) {
            queued.add(() -> session.onFetch(sent, response -> sendBack(response, reply)));
            serveNext();
          }
        });
  }

  /** A connection serves one request at a time. */
  private void serveNext() {
    if (!isServing && !queued.isEmpty()) {
      isServing = true;
      queued.remove().run();
    }
  }

  private void sendBack(FetchResponseData response, FetchReply reply) {
    ByteBuffer frame = FrameBytes.take(ResponseEncoder.encode(ApiKeys.FETCH, VERSION, 1, response));
    ByteBufferAccessor body = new ByteBufferAccessor(frame.position(Integer.BYTES));
    new ResponseHeaderData(body, ApiKeys.FETCH.responseHeaderVersion(VERSION));
    FetchResponseData received = new FetchResponseData(body, VERSION);
    responses.add(received);
    isServing = false;
    if (!queued.isEmpty()) {
      timers.schedule(0, this::serveNext);
    }
    long nowMs = brokers.clock.monotonicMs();
    lastArrivalMs =
        Math.max(lastArrivalMs, nowMs + oneWayMs + delayMs) + frame.limit() / bytesPerMs;
    int used = connection;
    timers.schedule(
        lastArrivalMs - nowMs,
        () -> {
          isBroken |= cut && used == connection; // TCP delivers nothing after a lost response
          if (!isBroken && used == connection) {
            inFlight--;
            beforeDelivery.accept(received);
            reply.onReply(Errors.NONE, received);
            frame.put(0, new byte[frame.limit()]); // the transport reuses its buffers
          }
        });
  }

  @Override
  public void fetchOffsetRange(ListOffsetsQuery question, OffsetsReply reply) {
    PartitionLeader leader = brokers.leaders.get(question.id().partition());
    PartitionLog log = leader.log();
    timers.schedule(
        2 * LATENCY_MS, () -> reply.onReply(Errors.NONE, log.logStartOffset(), log.logEndOffset()));
  }

  @Override
  public void drop() {
    session.close();
    connection++;
    queued.clear();
    isServing = false;
    isBroken = false;
    inFlight = 0;
  }

  @Override
  public void fetchProducers(
      ListOffsetsQuery query, long offset, BiConsumer<Errors, byte[]> reply) {
    throw new AssertionError("no log of these tests is tiered");
  }

  @Override
  public void fetchLogStart(ListOffsetsQuery query, int epoch, Consumer<PolledLeader> reply) {
    PartitionLog log = brokers.leaders.get(query.id().partition()).log();
    timers.schedule(
        2 * LATENCY_MS,
        () ->
            reply.accept(
                new PolledLeader(
                    log.logStartOffset(), log.epochs().trueEndOffsetForEpoch(epoch), false)));
  }
}
