package dev.tidemark.bench.load;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;

/** Groups of Java consumers that each read a whole topic, and commit as they do by default. */
public final class ReadingGroups implements AutoCloseable {
  /** All group ids start with this. */
  public static final String PREFIX = "readers-";

  private final List<AtomicLong> readByGroup = new ArrayList<>();
  private final List<Future<?>> members = new ArrayList<>();
  private volatile boolean closed;

  public ReadingGroups(JavaClients clients, Topic topic, int groups, int membersPerGroup) {
    for (int group = 0; group < groups; group++) {
      AtomicLong read = new AtomicLong();
      readByGroup.add(read);
      JavaClients member =
          clients.with("group.id", PREFIX + group).with("auto.offset.reset", "earliest");
      for (int i = 0; i < membersPerGroup; i++) {
        members.add(Tasks.start(() -> consume(member, topic, read)));
      }
    }
  }

  private boolean consume(JavaClients clients, Topic topic, AtomicLong read) {
    try (var consumer = clients.consumer()) {
      consumer.subscribe(List.of(topic.name()));
      while (!closed) {
        read.addAndGet(consumer.poll(Duration.ofSeconds(1)).count());
      }
    }
    return true;
  }

  /** Whether every group has read that many records. Throws if a consumer has failed. */
  public boolean haveRead(long records) throws IOException, InterruptedException {
    for (Future<?> member : members) {
      try {
        if (member.isDone()) {
          member.get();
        }
      } catch (ExecutionException e) {
        throw new IOException("A consumer failed", e.getCause());
      }
    }
    return readByGroup.stream().allMatch(read -> read.get() >= records);
  }

  @Override
  public void close() {
    closed = true;
    members.forEach(member -> member.cancel(true));
  }
}
