package dev.tidemark.sim.check;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Which member of a Streams group runs each task. */
public final class TaskHistory {
  private final Suspicions suspicions;
  private final Map<Integer, Set<String>> owners = new TreeMap<>();

  public TaskHistory(Violations violations) {
    this.suspicions = new Suspicions(violations, Invariant.ONE_ACTIVE_TASK);
  }

  /** Reports a successful heartbeat. */
  public void onAlive(String member, long sentAtMs) {
    suspicions.onAlive(member, sentAtMs);
  }

  /** Reports all tasks that a member runs from now on. */
  public void onRunning(String member, Set<Integer> tasks) {
    owners.forEach((task, members) -> {
      if (!tasks.contains(task)) {
        members.remove(member);
      }
    });
    for (int task : tasks) {
      Set<String> members = owners.computeIfAbsent(task, id -> new TreeSet<>());
      if (members.add(member)) {
        members.stream()
            .filter(other -> !other.equals(member))
            .forEach(other ->
                suspicions.add(
                    other,
                    "task %d went to %s while %s still ran it".formatted(task, member, other)));
      }
    }
  }

  public boolean areAllRunning(int tasks) {
    return IntStream.range(0, tasks)
        .allMatch(task -> owners.getOrDefault(task, Set.of()).size() == 1);
  }
}
