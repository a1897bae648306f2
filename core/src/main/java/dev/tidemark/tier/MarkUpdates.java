package dev.tidemark.tier;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.metadata.TierMarks;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.shard.Failures;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Sends one data shard's changes of marks to the controller, many in one request. Owned by that
 * shard.
 */
public final class MarkUpdates {
  /** Gathers changes, so that the metadata log takes few batches however many uploads finish. */
  private static final long INTERVAL_MS = 200;

  private static final long TIMEOUT_MS = 5_000;
  private static final int MAX_MARKS_PER_REQUEST = 1_000;

  /** Sends an AlterPartition request to the active controller, once. */
  public interface Sender {
    void send(
        AlterPartitionRequestData request, long timeoutMs, PeerConnection.ResponseHandler handler);
  }

  /** Derives a mark from the committed one. Null means that no change is needed or possible. */
  public interface Change {
    @Nullable TierMark apply(TierMark committed);
  }

  private record Update(PartitionLeader leader, int epoch, Change change, Consumer<Boolean> done) {
    LogId id() {
      return leader.log().id();
    }
  }

  private record Sent(Update update, TierMark mark) {}

  private final Shard shard;
  private final Sender sender;
  private final Function<LogId, TierMark> marks;
  private final Map<LogId, ArrayDeque<Update>> queued = new LinkedHashMap<>();

  /** From the request until the local metadata shows its outcome. */
  private final Map<LogId, Sent> sent = new LinkedHashMap<>();

  private boolean isScheduled;
  private boolean isInFlight;
  private long sentMs = Long.MIN_VALUE / 2;
  private boolean isStopped;

  MarkUpdates(Shard shard, Sender sender, Function<LogId, TierMark> marks) {
    this.shard = shard;
    this.sender = sender;
    this.marks = marks;
  }

  /**
   * Commits a change after the partition's earlier ones. {@code done} runs in a later event, with
   * true once the local metadata shows it or nothing was to change. After false, the change may
   * still be committed, but not after a later one.
   */
  public void change(PartitionLeader leader, Change change, Consumer<Boolean> done) {
    schedule();
    Update update = new Update(leader, leader.leaderEpoch(), change, done);
    queued.computeIfAbsent(update.id(), id -> new ArrayDeque<>(1)).add(update);
  }

  /** Like {@link #change}, for a caller that tries again by itself after a failure. */
  public void changeThen(PartitionLeader leader, Change change, Runnable onSettled) {
    change(
        leader,
        change,
        isSettled -> {
          if (isSettled) {
            onSettled.run();
          }
        });
  }

  public boolean isChanging(LogId id) {
    return queued.containsKey(id) || sent.containsKey(id);
  }

  private void schedule() {
    if (!isScheduled && !isInFlight) {
      long delayMs = Math.max(0, sentMs + INTERVAL_MS - shard.clock().monotonicMs());
      shard.timers().schedule(delayMs, this::send);
      isScheduled = true;
    }
  }

  private void send() {
    isScheduled = false;
    List<Sent> batch = new ArrayList<>();
    List<Runnable> outcomes = new ArrayList<>();
    for (var queues = queued.values().iterator(); queues.hasNext() && !isStopped; ) {
      ArrayDeque<Update> queue = queues.next();
      if (batch.size() < MAX_MARKS_PER_REQUEST && !sent.containsKey(queue.element().id())) {
        Update update = queue.remove();
        boolean leads = !update.leader.isStopped() && update.leader.leaderEpoch() == update.epoch;
        TierMark mark = leads ? update.change.apply(marks.apply(update.id())) : null;
        if (mark == null) {
          outcomes.add(() -> update.done.accept(leads));
        } else {
          batch.add(new Sent(update, mark.next()));
        }
        if (queue.isEmpty()) {
          queues.remove();
        }
      }
    }
    if (!batch.isEmpty()) {
      send(batch);
    } else if (!outcomes.isEmpty() && !queued.isEmpty()) {
      schedule();
    }
    Failures.notifyEach(outcomes, Runnable::run);
  }

  private void send(List<Sent> batch) {
    AlterPartitionRequestData request = new AlterPartitionRequestData();
    PrivateField.TIER_UPDATE.putFlag(request);
    for (Sent one : batch) {
      var partition =
          new AlterPartitionRequestData.PartitionData()
              .setPartitionIndex(one.update.id().partition())
              .setLeaderEpoch(one.update.epoch);
      PrivateField.TIER_MARK.put(partition, one.mark.text().getBytes(UTF_8));
      request
          .topics()
          .add(
              new AlterPartitionRequestData.TopicData()
                  .setTopicId(one.update.id().topicId())
                  .setPartitions(List.of(partition)));
    }
    call(request, response -> onResponse(batch, response));
    batch.forEach(one -> sent.put(one.update.id(), one));
    isInFlight = true;
    sentMs = shard.clock().monotonicMs();
  }

  /** The response has one topic entry for each mark, in the order of the request. */
  private void onResponse(List<Sent> batch, @Nullable AlterPartitionResponseData response) {
    isInFlight = false;
    List<Sent> failed = new ArrayList<>();
    for (int i = 0; i < batch.size(); i++) {
      if (response == null || response.topics().get(i).partitions().get(0).errorCode() != 0) {
        failed.add(batch.get(i));
      }
    }
    if (failed.size() < batch.size()) {
      // A deleted topic's mark may be gone before this broker has seen it.
      shard.timers().schedule(TIMEOUT_MS, () -> complete(batch, false));
    }
    complete(failed, false);
    onMetadataUpdate();
  }

  void onMetadataUpdate() {
    List<Sent> shown = new ArrayList<>();
    List<Sent> overtaken = new ArrayList<>();
    for (Sent one : sent.values()) {
      TierMark current = marks.apply(one.update.id());
      if (current.version() >= one.mark.version()) {
        (current.equals(one.mark) ? shown : overtaken).add(one);
      }
    }
    complete(shown, true);
    complete(overtaken, false);
  }

  @SuppressWarnings("ReferenceEquality") // a retry may be equal
  private void complete(List<Sent> updates, boolean isCommitted) {
    List<Sent> open = updates.stream().filter(one -> sent.get(one.update.id()) == one).toList();
    open.forEach(one -> sent.remove(one.update.id()));
    if (!queued.isEmpty()) {
      schedule();
    }
    if (!isStopped) {
      Failures.notifyEach(open, one -> one.update.done.accept(isCommitted));
    }
  }

  /** Replaces the owner, unless it has changed. {@code done} runs whatever the outcome. */
  public void setOwner(TierMarks.Owner expected, TierMarks.Owner next, Runnable done) {
    AlterPartitionRequestData request = new AlterPartitionRequestData();
    PrivateField.TIER_UPDATE.putFlag(request);
    String lines =
        String.join(
            "\n",
            expected.token(),
            expected.lastClaim(),
            next.token(),
            next.lastClaim(),
            next.claimFailure());
    PrivateField.BUCKET_OWNER.put(request, lines.getBytes(UTF_8));
    call(request, response -> done.run());
  }

  /** Removes the marks of a deleted topic. {@code done} runs whatever the outcome. */
  public void forget(Uuid topicId, Runnable done) {
    AlterPartitionRequestData request = new AlterPartitionRequestData();
    PrivateField.TIER_UPDATE.putUuids(request, List.of(topicId));
    call(request, response -> done.run());
  }

  /** {@code done} gets null if the whole request has failed. */
  private void call(
      AlterPartitionRequestData request, Consumer<@Nullable AlterPartitionResponseData> done) {
    sender.send(
        request,
        TIMEOUT_MS,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage message) {
            AlterPartitionResponseData response = (AlterPartitionResponseData) message;
            done.accept(response.errorCode() == 0 ? response : null);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            done.accept(null);
          }
        });
  }

  void stop() {
    isStopped = true;
  }
}
