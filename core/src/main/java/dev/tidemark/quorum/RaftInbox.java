package dev.tidemark.quorum;

import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.raft.RaftMessage;
import org.apache.kafka.raft.RaftMessageQueue;

/**
 * Raft's inbound message queue. A poll takes one message and never blocks; it records the timeout
 * instead, and {@link RaftNode} polls again within that time. The size is bounded by the senders:
 * one request per connection, and one response per node.
 */
final class RaftInbox implements RaftMessageQueue {
  private final ArrayDeque<Entry> entries = new ArrayDeque<>();
  private final Runnable onWork;
  private boolean woken;
  private boolean tookOne;
  private long waitMs;

  /** A message, and the future of its response. */
  private record Entry(RaftMessage message, CompletableFuture<RaftMessage> future)
      implements QueueEntry {}

  /** {@code onWork} is called when there is work for another poll. */
  RaftInbox(Runnable onWork) {
    this.onWork = onWork;
  }

  @Override
  public Optional<QueueEntry> poll(long timeoutMs) {
    waitMs = timeoutMs;
    Entry first = entries.poll();
    tookOne = first != null;
    return Optional.ofNullable(first);
  }

  /** Call before each poll of the Raft client. */
  void onPoll() {
    woken = false;
  }

  /** Whether another poll may have work to do. */
  boolean hasWork() {
    return woken || tookOne || !entries.isEmpty();
  }

  /** How long Raft is idle unless a message arrives; 0 if it must be polled again at once. */
  long waitMs() {
    return waitMs;
  }

  @Override
  public CompletionStage<RaftMessage> add(RaftMessage message) {
    Entry entry = new Entry(message, new CompletableFuture<>());
    entries.add(entry);
    onWork.run();
    return entry.future();
  }

  @Override
  public boolean isEmpty() {
    return entries.isEmpty();
  }

  @Override
  public void wakeup() {
    woken = true;
    onWork.run();
  }
}
