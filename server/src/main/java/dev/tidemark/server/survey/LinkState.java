package dev.tidemark.server.survey;

import dev.tidemark.link.MirrorProblem;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.protocol.TopicLink;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A link's state at one moment, as {@code link describe} and the dashboard show it. The component
 * names are JSON fields.
 *
 * @param problems those of the sync; a mirror's own is in its partitions
 * @param offsetsAgeMs how old the copied group offsets are; null if none were copied
 * @param percentCopied of the offsets that the mirrors should have; null without mirrors that know
 * @param catchUpSeconds predicted by {@link LagTrend}; null if the lag is not shrinking
 */
public record LinkState(
    LinkConfig link,
    List<Partition> partitions,
    List<String> problems,
    @Nullable Long offsetsAgeMs,
    long lagOffsets,
    @Nullable Double percentCopied,
    @Nullable Long catchUpSeconds,
    boolean caughtUp) {

  /** Lag is measured once a second, so an idle mirror's stays below this. */
  private static final long CAUGHT_UP_MS = 3_000;

  private static final String NO_LEADER = "no-leader";

  /** A topic that is, or was, a mirror of the link. */
  public record Topic(String name, int partitions, TopicLink link) {}

  /**
   * One partition. A number is null if it is unknown.
   *
   * @param state copying, paused, no-leader, writable, fenced, or the kind of the problem
   */
  public record Partition(
      String topic,
      int partition,
      String state,
      @Nullable Long highWatermark,
      @Nullable Long sourceHighWatermark,
      @Nullable Long lagOffsets,
      @Nullable Long lagMs,
      @Nullable String problem) {

    /** Whether this is a mirror that has a problem, an unknown lag, or is not caught up. */
    public boolean needsCatchingUp() {
      return isMirror() && (problem != null || lagMs == null || lagMs >= CAUGHT_UP_MS);
    }

    private boolean isMirror() {
      return !state.equals(TopicLink.State.WRITABLE.word())
          && !state.equals(TopicLink.State.FENCED.word());
    }
  }

  /**
   * Combines what the brokers have reported.
   *
   * @param leaders without the partitions whose leader is missing or did not respond
   * @param sync null if no broker has reported one
   */
  public static LinkState of(
      LinkConfig link,
      List<Topic> topics,
      Map<TopicPartition, ReplicaStatus> leaders,
      @Nullable SyncStatus sync) {
    List<Partition> partitions = new ArrayList<>();
    long held = 0;
    long lag = 0;
    for (Topic topic : topics) {
      for (int index = 0; index < topic.partitions(); index++) {
        TopicPartition key = new TopicPartition(topic.name(), index);
        ReplicaStatus leader = leaders.get(key);
        Partition partition = partition(link, topic, key, leader);
        partitions.add(partition);
        if (leader != null && partition.lagOffsets != null) {
          held += leader.highWatermark() - leader.clientStartOffset();
          lag += partition.lagOffsets;
        }
      }
    }
    boolean isCaughtUp = partitions.stream().noneMatch(Partition::needsCatchingUp);
    return new LinkState(
        link,
        partitions,
        sync == null
            ? List.of(
                "No broker copies the link's topics and offsets yet. If that lasts, check tidemark.link.config.dir on the broker with the lowest id.")
            : sync.problems(),
        sync == null ? null : known(sync.offsetsAgeMs()),
        lag,
        held + lag == 0 ? null : Double.valueOf(Math.floor(1000.0 * held / (held + lag)) / 10),
        null,
        isCaughtUp && !partitions.isEmpty() && sync != null && sync.problems().isEmpty());
  }

  private static Partition partition(
      LinkConfig link, Topic topic, TopicPartition key, @Nullable ReplicaStatus leader) {
    MirrorStatus mirror = leader == null ? null : leader.mirror();
    if (leader == null || mirror == null) {
      String state = topic.link().isMirror() ? NO_LEADER : topic.link().state().word();
      return new Partition(
          key.topic(),
          key.partition(),
          state,
          leader == null ? null : Long.valueOf(leader.highWatermark()),
          null,
          null,
          null,
          null);
    }
    MirrorProblem problem = mirror.problem();
    String healthy = link.bytesPerSecond() == 0 ? "paused" : "copying";
    long sourceEnd = mirror.sourceHighWatermark();
    return new Partition(
        key.topic(),
        key.partition(),
        problem == null ? healthy : problem.kind().word(),
        leader.highWatermark(),
        known(sourceEnd),
        sourceEnd < 0 ? null : Long.valueOf(Math.max(0, sourceEnd - leader.highWatermark())),
        known(mirror.lagMs()),
        problem == null ? null : problem.message());
  }

  private static @Nullable Long known(long value) {
    return value < 0 ? null : Long.valueOf(value);
  }

  /** Whether {@link #lagOffsets} covers every mirror, and none has a problem. */
  boolean isEveryMirrorMeasured() {
    return partitions.stream()
        .filter(Partition::isMirror)
        .allMatch(one -> one.problem == null && one.lagOffsets != null);
  }

  LinkState withCatchUpSeconds(long seconds) {
    return new LinkState(
        link, partitions, problems, offsetsAgeMs, lagOffsets, percentCopied, seconds, caughtUp);
  }

  /** One sentence without its period. */
  public String progress() {
    if (!problems.isEmpty()) {
      return "topics or offsets do not follow: " + problems.get(0).replaceFirst("\\.$", "");
    }
    if (partitions.isEmpty()) {
      return "the link has no mirrors; check its pattern, and that its user may read the source's topics";
    }
    if (caughtUp) {
      return "the link has caught up";
    }
    for (Partition one : partitions) {
      if (one.problem != null || one.state.equals(NO_LEADER)) {
        return "%s-%d is not copying (%s)".formatted(one.topic, one.partition, one.state);
      }
    }
    if (!isEveryMirrorMeasured() || lagOffsets == 0) {
      return "a mirror's lag is not known yet";
    }
    return "%s %% copied, %d offsets behind; %s"
        .formatted(
            percentCopied,
            lagOffsets,
            catchUpSeconds == null
                ? "the lag is not shrinking"
                : "it catches up in about " + catchUpSeconds + " s");
  }
}
