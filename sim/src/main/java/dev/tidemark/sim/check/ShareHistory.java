package dev.tidemark.sim.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/**
 * What the members of one share group were delivered and what they acknowledged, judged against the
 * committed log.
 */
public final class ShareHistory {
  /** A broker's clock may be this much faster than the simulation's. */
  private static final double DRIFT = 0.01;

  private static final String HEADER = "__dlq.errors.";

  private final ClusterChecks checks;
  private final Violations violations;
  private final Group group;
  private final Suspicions suspicions;
  private final List<Map<Long, Offset>> offsets = new ArrayList<>();
  private final long[] storedStarts;
  private final long[] verifiedTo;
  private final Map<Integer, Long> lettersReadTo = new HashMap<>();
  private boolean isCured;

  /** What a group's dead-letter queue takes. */
  public enum Queue {
    NONE,
    HEADERS,
    RECORDS,
    /** Nothing, since its name is wrong; once the faults are over, records. */
    MISNAMED
  }

  /**
   * How a group's members fail, apart from their random releases.
   *
   * @param firstPoisonOffset in each partition, where the records start that they always release
   * @param outageMs how long they release every record
   */
  public record Failures(
      long firstPoisonOffset, int poisonCount, long outageStartMs, int outageMs) {}

  /**
   * A share group that starts at the earliest offset of one topic.
   *
   * @param keepsFailed whether only a whole dead letter may end a record at its delivery limit
   */
  public record Group(
      String id,
      String topic,
      int partitions,
      int lockMs,
      int deliveryLimit,
      boolean readCommitted,
      boolean keepsFailed,
      Queue queue,
      Failures failures) {
    public String deadLetterTopic() {
      return "dlq." + id;
    }
  }

  /**
   * A member's request.
   *
   * @param session differs for each share session of each member
   * @param term identifies the leader's state that served the request; null if that is not certain
   */
  public record Call(String session, long sentAtMs, @Nullable Object term) {}

  private static final class Offset {
    private @Nullable Call delivery;

    /** The leader epochs of the records delivered here; a loss can give an offset several. */
    private final Set<Integer> epochs = new HashSet<>(2);

    private int count;
    private long lockedUntilMs;
    private long finishedAtMs = Long.MAX_VALUE;
    private boolean mayBeAccepted;
    private boolean mayBeRejected;
    private final List<DecodedRecord> letters = new ArrayList<>(0);
  }

  public ShareHistory(ClusterChecks checks, Violations violations, Group group) {
    this.checks = checks;
    this.violations = violations;
    this.group = group;
    this.suspicions = new Suspicions(violations, Invariant.ONE_HOLDER);
    this.storedStarts = new long[group.partitions];
    this.verifiedTo = new long[group.partitions];
    for (int i = 0; i < group.partitions; i++) {
      offsets.add(new HashMap<>());
    }
  }

  public Group group() {
    return group;
  }

  /** Whether the members must release the record at an offset. */
  public boolean fails(long offset) {
    long intoOutageMs = nowMs() - group.failures.outageStartMs;
    return isPoison(offset) || (intoOutageMs >= 0 && intoOutageMs < group.failures.outageMs);
  }

  private boolean isPoison(long offset) {
    long index = offset - group.failures.firstPoisonOffset;
    return !isCured && index >= 0 && index < group.failures.poisonCount;
  }

  /** Lets the members accept the poison records, which {@link #firstUnfinished} then requires. */
  public void cure() {
    isCured = true;
    Arrays.fill(verifiedTo, 0);
  }

  public long nowMs() {
    return violations.nowMs();
  }

  public void violation(Invariant invariant, String text) {
    violations.add(invariant, "share group " + group.id + ": " + text);
  }

  private Offset at(int partition, long offset) {
    return offsets.get(partition).computeIfAbsent(offset, key -> new Offset());
  }

  private CommittedLog log(int partition) {
    return checks.committed(group.topic, partition);
  }

  private String where(int partition, long offset) {
    return "offset %d of %s-%d".formatted(offset, group.topic, partition);
  }

  /** Whether an unclean election has voided the promises about finished records. */
  private boolean hasLostRecords(int partition) {
    return log(partition).hasLostRecords() || hasLostState();
  }

  private boolean hasLostState() {
    return logsOf(Topic.SHARE_GROUP_STATE_TOPIC_NAME).stream()
            .anyMatch(CommittedLog::hasLostRecords)
        || logsOf(group.deadLetterTopic()).stream().anyMatch(CommittedLog::hasLostRecords);
  }

  private List<CommittedLog> logsOf(String name) {
    TopicImage topic = checks.image().topics().getTopic(name);
    return IntStream.range(0, topic == null ? 0 : topic.partitions().size())
        .mapToObj(i -> checks.committed(name, i))
        .toList();
  }

  /** Reports a response without a session error. */
  public void onAlive(Call call) {
    suspicions.onAlive(call.session, call.sentAtMs);
  }

  /** Reports a record, or a transaction marker, that a member has acquired. */
  public void onDelivered(Call call, int partition, long offset, int count, RecordBatch batch) {
    CommittedBatch source = log(partition).sourceOf(batch);
    if (source == null
        || (group.readCommitted
            && !batch.isControlBatch()
            && source.span != null
            && !Boolean.TRUE.equals(source.span.commits))) {
      if (!hasLostRecords(partition)) {
        violation(
            Invariant.SHARE_COMMITTED_ONLY,
            where(partition, offset) + " was delivered, but is not committed");
      }
    }
    Offset one = at(partition, offset);
    one.epochs.add(batch.partitionLeaderEpoch());
    if (one.finishedAtMs < call.sentAtMs && !hasLostRecords(partition)) {
      violation(
          Invariant.ACCEPTED_STAYS,
          "%s was delivered again after it was finished at %d ms"
              .formatted(where(partition, offset), one.finishedAtMs));
    }
    Call before = one.delivery;
    if (before != null && call.term != null && call.term.equals(before.term)) {
      if (count == one.count) {
        violation(
            Invariant.SHARE_MONOTONIC,
            "%s was delivered twice with count %d".formatted(where(partition, offset), count));
      } else if (count < one.count) {
        return; // this response was overtaken
      } else if (nowMs() < one.lockedUntilMs) {
        suspicions.add(
            before.session,
            "%s went to %s at %d ms while %s held its lock"
                .formatted(where(partition, offset), call.session, nowMs(), before.session));
      }
    }
    one.delivery = call;
    one.count = count;
    one.lockedUntilMs = lockEnd(call);
  }

  private long lockEnd(Call call) {
    return call.sentAtMs + (long) (group.lockMs * (1 - DRIFT));
  }

  /** Reports an acknowledgement that is being sent. */
  public void onAcknowledging(int partition, long offset, AcknowledgeType type) {
    Offset one = at(partition, offset);
    one.mayBeAccepted |= type == AcknowledgeType.ACCEPT;
    one.mayBeRejected |= type == AcknowledgeType.REJECT;
    if (type != AcknowledgeType.RENEW) {
      one.lockedUntilMs = 0;
    }
  }

  /** Reports an acknowledgement that has succeeded. */
  public void onAcknowledged(Call call, int partition, long offset, AcknowledgeType type) {
    Offset one = at(partition, offset);
    if (type == AcknowledgeType.ACCEPT || type == AcknowledgeType.REJECT) {
      one.finishedAtMs = Math.min(one.finishedAtMs, nowMs());
    } else if (type == AcknowledgeType.RENEW
        && one.delivery != null
        && one.delivery.session.equals(call.session)
        && one.lockedUntilMs > nowMs()) {
      one.lockedUntilMs = lockEnd(call);
    }
  }

  /** Reports a stored start offset. The calls must not overlap. */
  public void onStartOffset(int partition, long offset) {
    if (offset < storedStarts[partition]
        && storedStarts[partition] > 0
        && !hasLostRecords(partition)) {
      violation(
          Invariant.SHARE_MONOTONIC,
          "the start offset fell from %d to %s"
              .formatted(storedStarts[partition], where(partition, offset)));
    }
    storedStarts[partition] = offset;
  }

  /** The committed end offsets now. */
  public List<Long> endOffsets() {
    return IntStream.range(0, group.partitions)
        .mapToObj(i -> log(i).lastStableOffset(log(i).endOffset()))
        .toList();
  }

  /** The first record below the given offsets that is neither accounted for nor poison, or null. */
  public @Nullable String firstUnfinished(List<Long> endOffsets) {
    readDeadLetters();
    String first = null;
    for (int i = 0; i < group.partitions; i++) {
      if (!hasLostState() && !isFinishedBelow(i, endOffsets.get(i)) && first == null) {
        first = "%s (stored start offset %d)".formatted(where(i, verifiedTo[i]), storedStarts[i]);
      }
    }
    return first;
  }

  /** Grows while the group gets on with the records that {@link #firstUnfinished} waits for. */
  public long progress() {
    return Arrays.stream(verifiedTo).sum();
  }

  private boolean isFinishedBelow(int partition, long endOffset) {
    CommittedLog log = log(partition);
    for (CommittedBatch batch : log.between(verifiedTo[partition], endOffset)) {
      if (batch.batch.isControlBatch()
          || (group.readCommitted && batch.span != null && batch.span.isAborted())) {
        continue;
      }
      for (DecodedRecord record : batch.records()) {
        Offset one = at(partition, record.offset());
        verifiedTo[partition] = Math.max(verifiedTo[partition], record.offset());
        boolean mayBeFinished =
            one.mayBeAccepted || (one.mayBeRejected && group.queue == Queue.NONE);
        if (!(mayBeFinished && one.epochs.contains(batch.batch.partitionLeaderEpoch()))
            && one.letters.stream().noneMatch(letter -> ends(letter, partition, record, one))
            && !isPoison(record.offset())
            && record.offset() >= log.deletableOffset()
            && !log.isRemovable(batch, record)) {
          return false;
        }
      }
    }
    return true;
  }

  private boolean ends(DecodedRecord letter, int partition, DecodedRecord record, Offset one) {
    if (!group.keepsFailed
        || log(partition).hasLostRecords() // the letter may be for the offset's earlier record
        || (group.queue == Queue.HEADERS && one.mayBeRejected)) {
      return true;
    }
    List<Header> own =
        letter.headers().stream().filter(header -> !header.key().startsWith(HEADER)).toList();
    return record.hasContentOf(new DecodedRecord(0, 0, letter.key(), letter.value(), own));
  }

  private void readDeadLetters() {
    for (CommittedLog letters : logsOf(group.deadLetterTopic())) {
      long from = lettersReadTo.getOrDefault(letters.id().partition(), 0L);
      lettersReadTo.put(letters.id().partition(), letters.endOffset());
      for (CommittedBatch batch : letters.between(from, letters.endOffset())) {
        if (!batch.batch.isControlBatch()) {
          batch.records().forEach(this::onDeadLetter);
        }
      }
    }
  }

  private void onDeadLetter(DecodedRecord letter) {
    int partition = (int) number(letter, "partition");
    long offset = number(letter, "offset");
    Offset one = at(partition, offset);
    one.letters.add(letter);
    if (!one.mayBeRejected && number(letter, "delivery.count") < group.deliveryLimit) {
      violation(
          Invariant.SHARE_COMPLETE, where(partition, offset) + " is a dead letter without a cause");
    }
  }

  private static long number(DecodedRecord letter, String name) {
    return letter.headers().stream()
        .filter(header -> header.key().equals(HEADER + name))
        .mapToLong(header -> Long.parseLong(new String(header.value(), UTF_8)))
        .findFirst()
        .orElseThrow();
  }

  public LeaderTerms termsOf(int partition) {
    return checks.termsOf(group.topic(), partition);
  }
}
