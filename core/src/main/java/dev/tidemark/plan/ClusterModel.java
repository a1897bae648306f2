package dev.tidemark.plan;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** What the planner knows of a cluster. The order of the lists does not affect a plan. */
public record ClusterModel(List<Broker> brokers, List<Partition> partitions) {
  public enum State {
    ACTIVE,
    /** Serves, but takes no new replicas. */
    CORDONED,
    DOWN
  }

  /**
   * A registered broker.
   *
   * @param rack empty if it has none; such brokers count as one rack
   * @param logDirs those that are online
   */
  public record Broker(int id, String rack, State state, List<LogDir> logDirs) {
    /** The size of its replica, or 0. */
    public long bytesOf(TopicPartition partition) {
      long bytes = 0;
      for (LogDir dir : logDirs) {
        bytes = Math.max(bytes, dir.replicaBytes.getOrDefault(partition, 0L));
      }
      return bytes;
    }
  }

  /**
   * A log directory and its volume.
   *
   * @param totalBytes negative if the broker did not report it
   */
  public record LogDir(long totalBytes, long freeBytes, Map<TopicPartition, Long> replicaBytes) {
    /** The online directories in a response. */
    public static List<LogDir> allIn(DescribeLogDirsResponseData response) {
      List<LogDir> dirs = new ArrayList<>();
      for (var dir : response.results()) {
        if (dir.errorCode() == Errors.NONE.code()) {
          Map<TopicPartition, Long> sizes = new HashMap<>();
          for (var topic : dir.topics()) {
            topic
                .partitions()
                .forEach(one ->
                    sizes.put(
                        new TopicPartition(topic.name(), one.partitionIndex()),
                        one.partitionSize()));
          }
          dirs.add(new LogDir(dir.totalBytes(), dir.usableBytes(), sizes));
        }
      }
      return dirs;
    }

    public boolean isMeasured() {
      return totalBytes > 0 && freeBytes >= 0;
    }

    /** How much can be added until the volume is this full; negative if it is fuller. */
    long bytesBelow(int percent) {
      return freeBytes - totalBytes / 100 * (100 - percent);
    }
  }

  /**
   * A partition, as the metadata has it.
   *
   * @param replicas includes those that a running move adds and removes
   * @param leader -1 if it has none
   */
  public record Partition(
      TopicPartition id,
      List<Integer> replicas,
      List<Integer> adding,
      List<Integer> removing,
      List<Integer> isr,
      int leader) {
    public boolean isMoving() {
      return !adding.isEmpty() || !removing.isEmpty();
    }

    /** The replicas once a running move has ended. */
    public List<Integer> target() {
      return removing.isEmpty()
          ? replicas
          : replicas.stream().filter(id -> !removing.contains(id)).toList();
    }

    boolean isOriginal(int brokerId) {
      return replicas.contains(brokerId) && !adding.contains(brokerId);
    }
  }
}
