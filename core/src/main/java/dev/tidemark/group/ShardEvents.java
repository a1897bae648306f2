package dev.tidemark.group;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.shard.Failures;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEvent;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEventProcessor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the coordinator's events, in order for each offsets partition. An event whose duration grows
 * with the size of a group or the number of groups runs in the background as a {@link Detour},
 * because Kafka's coordinator cannot split it. Meanwhile, only later events of the same partition
 * wait. They also wait while the partition's log rolls a segment.
 */
final class ShardEvents implements CoordinatorEventProcessor {
  private static final Logger LOG = LoggerFactory.getLogger(ShardEvents.class);

  /**
   * The most coordinator events to run in one shard event, so that a burst does not starve the
   * shard's other work.
   */
  private static final int MAX_PER_TURN = 64;

  private static final int EFFECTS_PER_TURN = 5_000;

  private static final String STOPPED = "The group coordinator is stopped";

  /** A turn also ends after this long, since one large commit or response takes milliseconds. */
  private static final long MAX_TURN_NS = 5_000_000;

  /**
   * The reads and writes that never take a detour, because they are frequent or already run in
   * small steps. They are matched against {@code toString()}, the only place where Kafka's runtime
   * exposes an event's name.
   */
  private static final List<String> ON_SHARD =
      Stream.of(
              "commit-offset",
              "txn-commit-offset",
              "classic-group-heartbeat",
              "fetch-offsets",
              "fetch-all-offsets",
              "delete-offsets",
              "delete-groups",
              "list-groups",
              "write-share-group-state",
              "read-update-leader-epoch-state",
              "read-share-group-state-summary",
              "initialize-share-group-state",
              "delete-share-group-state")
          .map(name -> "(name=" + name + ")")
          .toList();

  /** Part of the name of the periodic event that expires offsets and groups by the wall clock. */
  private static final String EXPIRATION = "key=expire-group-metadata)";

  private static final long EXPIRATION_RETRY_MS = 1_000;

  /** The owner of the offsets partitions. Called on the shard. */
  interface Listener {
    /** See {@link OffsetsPartitions#awaitRoll}. */
    boolean awaitRoll(TopicPartition partition, Runnable action);

    void beforeDetour(TopicPartition partition);

    /**
     * Called when a detour has failed, so that the partition's state in memory may be ahead of its
     * log.
     */
    void onDetourFailed(TopicPartition partition, Throwable cause);
  }

  private record Queued(CoordinatorEvent event, boolean takesDetour) {}

  /** An event of our own, which keeps its place among the coordinator's. */
  private record Task(
      TopicPartition key, long createdTimeMs, Runnable work, Consumer<@Nullable Throwable> done)
      implements CoordinatorEvent {
    @Override
    public void run() {
      work.run();
      complete(null);
    }

    @Override
    public void complete(@Nullable Throwable failure) {
      Detour.onShard(() -> done.accept(failure));
    }
  }

  /** Kafka's periodic expiry of groups and offsets, by the cautious clock. */
  private record Expiration(CoordinatorEvent event) implements CoordinatorEvent {
    @Override
    public TopicPartition key() {
      return event.key();
    }

    @Override
    public long createdTimeMs() {
      return event.createdTimeMs();
    }

    @Override
    public void run() {
      ShardTime.whileExpiring(event::run);
    }

    @Override
    public void complete(@Nullable Throwable failure) {
      event.complete(failure);
    }
  }

  private final Shard shard;
  private final Listener listener;
  private final Deque<Queued> events = new ArrayDeque<>();

  /**
   * For each partition that is on a detour or rolling, the events that wait for the end of that.
   */
  private final Map<Integer, Deque<Queued>> parked = new TreeMap<>();

  private @Nullable Consumer<CoordinatorEvent> diversion;
  private boolean forcesDetour;
  private boolean scheduled;
  private boolean closed;

  ShardEvents(Shard shard, Listener listener) {
    this.shard = shard;
    this.listener = listener;
  }

  @Override
  public void enqueueLast(CoordinatorEvent event) {
    if (Detour.isCurrent()) {
      Detour.onShard(() -> enqueueResult(event));
      return;
    }
    if (!shard.isCurrent()) { // the result of a ShardExecutor task
      shard.execute(() -> enqueueResult(event));
      return;
    }
    requireOpen();
    Consumer<CoordinatorEvent> receiver = diversion;
    diversion = null;
    if (receiver == null) {
      enqueueResult(event);
    } else {
      receiver.accept(event);
    }
  }

  /**
   * Runs {@code call}. If it enqueues a coordinator event, that event goes to {@code receiver}
   * instead of the queue, and the receiver must run or complete it.
   */
  <T> T divert(Supplier<T> call, Consumer<CoordinatorEvent> receiver) {
    diversion = receiver;
    try {
      return call.get();
    } finally {
      diversion = null;
    }
  }

  /** Runs {@code call}, and makes every coordinator event that it enqueues take a detour. */
  void withDetours(Runnable call) {
    forcesDetour = true;
    try {
      call.run();
    } finally {
      forcesDetour = false;
    }
  }

  /** Runs {@code work} on the shard after the partition's earlier events, unless closed by then. */
  void afterQueued(TopicPartition partition, Runnable work) {
    Consumer<@Nullable Throwable> done =
        failure -> {
          if (failure != null && !closed) {
            LOG.error("An event of {} failed", partition, failure);
          }
        };
    enqueue(new Task(partition, shard.clock().wallMs(), work, done), false);
  }

  /**
   * Runs {@code work} on a detour after the partition's earlier events, and then {@code done} on
   * the shard, with the failure or null.
   */
  void onDetour(TopicPartition partition, Runnable work, Consumer<@Nullable Throwable> done) {
    enqueue(new Task(partition, shard.clock().wallMs(), work, done), true);
  }

  void enqueueResult(CoordinatorEvent event) {
    String name = event.toString();
    boolean takesDetour = forcesDetour || mayBeSlow(name);
    if (closed || !name.contains(EXPIRATION)) {
      enqueue(event, takesDetour);
    } else if (shard.clock().expiryMs() == 0) {
      shard.timers().schedule(EXPIRATION_RETRY_MS, () -> enqueueResult(event));
    } else {
      enqueue(new Expiration(event), takesDetour);
    }
  }

  private void enqueue(CoordinatorEvent event, boolean takesDetour) {
    if (closed) {
      event.complete(stopped());
    } else {
      events.addLast(new Queued(event, takesDetour));
      schedule();
    }
  }

  /**
   * Whether the event is a read or write that needs a detour. Transaction markers and the runtime's
   * own events, such as a flush, never do.
   */
  private static boolean mayBeSlow(String event) {
    return (event.startsWith("CoordinatorWriteEvent") || event.startsWith("CoordinatorReadEvent"))
        && ON_SHARD.stream().noneMatch(event::endsWith);
  }

  @Override
  public void enqueueFirst(CoordinatorEvent event) {
    requireOpen();
    events.addFirst(new Queued(event, false));
    schedule();
  }

  private void requireOpen() {
    if (closed) {
      throw new RejectedExecutionException(STOPPED); // the runtime turns it into NOT_COORDINATOR
    }
  }

  /** Retriable. Any other exception would reach clients as UNKNOWN_SERVER_ERROR, which is fatal. */
  private static NotCoordinatorException stopped() {
    return new NotCoordinatorException(STOPPED);
  }

  private void schedule() {
    if (!scheduled && !events.isEmpty()) {
      shard.execute(this::runSome);
      scheduled = true;
    }
  }

  private void runSome() {
    scheduled = false;
    long startNs = shard.clock().monotonicNs();
    for (int i = 0; i < MAX_PER_TURN && !events.isEmpty() && hasTimeLeft(startNs); i++) {
      Queued next = events.removeFirst();
      Deque<Queued> waiting = parked.get(next.event().key().partition());
      if (waiting != null) {
        waiting.addLast(next);
      } else if (awaitRoll(next.event().key())) {
        parked.put(next.event().key().partition(), new ArrayDeque<>(List.of(next)));
      } else if (next.takesDetour()) {
        startDetour(next.event());
      } else {
        run(next.event());
      }
    }
    schedule();
  }

  private boolean awaitRoll(TopicPartition partition) {
    return Failures.containAndGet(
        () -> listener.awaitRoll(partition, () -> unpark(partition)),
        e -> { // the log has failed, and so will the event
          LOG.error("The roll of {} failed", partition, e);
          return false;
        });
  }

  private boolean hasTimeLeft(long turnStartNs) {
    return shard.clock().monotonicNs() - turnStartNs < MAX_TURN_NS;
  }

  /**
   * Starts a detour for {@code first}, together with the events directly behind it that need a
   * detour for the same partition.
   */
  private void startDetour(CoordinatorEvent first) {
    TopicPartition partition = first.key();
    List<CoordinatorEvent> batch = new ArrayList<>(List.of(first));
    while (batch.size() < MAX_PER_TURN
        && !events.isEmpty()
        && events.getFirst().takesDetour()
        && events.getFirst().event().key().equals(partition)) {
      batch.add(events.removeFirst().event());
    }
    Failures.contain(
        () -> submit(partition, batch), e -> batch.forEach(event -> event.complete(e)));
  }

  private void submit(TopicPartition partition, List<CoordinatorEvent> batch) {
    listener.beforeDetour(partition);
    shard
        .background()
        .run(
            Background.GROUP_EVENTS + " of " + partition,
            () -> Detour.record(() -> batch.forEach(ShardEvents::run)),
            Reply.of(
                effects -> apply(partition, new ArrayDeque<>(effects)),
                failure -> {
                  listener.onDetourFailed(partition, failure);
                  batch.forEach(event -> event.complete(failure));
                  unpark(partition);
                }));
    parked.put(partition.partition(), new ArrayDeque<>());
  }

  private void apply(TopicPartition partition, Deque<Runnable> effects) {
    long startNs = shard.clock().monotonicNs();
    for (int i = 0; i < EFFECTS_PER_TURN && !effects.isEmpty() && hasTimeLeft(startNs); i++) {
      Failures.contain(effects.removeFirst(), e -> listener.onDetourFailed(partition, e));
    }
    if (!effects.isEmpty()) {
      shard.execute(() -> apply(partition, effects));
      return;
    }
    unpark(partition);
  }

  private void unpark(TopicPartition partition) {
    Deque<Queued> waiting = parked.remove(partition.partition());
    if (waiting != null) {
      waiting.descendingIterator().forEachRemaining(events::addFirst);
    }
    schedule();
  }

  // The runtime expects an event's exception to be passed to that event's complete method.
  static void run(CoordinatorEvent event) {
    Failures.contain(event::run, event::complete);
  }

  @Override
  public void close() {
    closed = true;
    parked.values().forEach(events::addAll);
    parked.clear();
    while (!events.isEmpty()) {
      events.removeFirst().event().complete(stopped());
    }
  }
}
