package dev.tidemark.cli.cluster;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.HiddenTopics;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;

/**
 * A snapshot of a cluster's brokers and partitions.
 *
 * @param brokers all registered brokers, sorted by id
 * @param partitions all partitions, including those of internal topics, sorted
 */
public record ClusterState(List<Node> brokers, Map<TopicPartition, TopicPartitionInfo> partitions) {
  public static final Comparator<TopicPartition> ORDER =
      Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

  public static ClusterState fetch(Admin admin) throws CommandException, InterruptedException {
    Collection<Node> nodes =
        AdminCommand.await(
            admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true)).nodes());
    Map<TopicPartition, TopicPartitionInfo> partitions = new TreeMap<>(ORDER);
    for (TopicDescription topic : Topics.describeAll(admin)) {
      topic
          .partitions()
          .forEach(one -> partitions.put(new TopicPartition(topic.name(), one.partition()), one));
    }
    return new ClusterState(
        nodes.stream().sorted(Comparator.comparingInt(Node::id)).toList(), partitions);
  }

  /** Fails if ACLs hide topics, for commands that rely on {@link #partitions} being complete. */
  public void requireComplete(ClusterCalls calls) throws CommandException {
    try {
      if (HiddenTopics.exist(calls, brokers)) {
        throw CommandException.failed(
            HiddenTopics.CAUSE
                + ", and their replicas must be counted; nothing was changed; "
                + HiddenTopics.REMEDY);
      }
    } catch (IOException e) {
      throw CommandException.failed(e);
    }
  }

  /** Returns the ids of the unfenced brokers. */
  public List<Integer> serving() {
    return brokers.stream().filter(node -> !node.isFenced()).map(Node::id).toList();
  }

  public void requireRegistered(int id) throws CommandException {
    if (brokers.stream().noneMatch(node -> node.id() == id)) {
      throw CommandException.failed("there is no broker " + id + "; see 'tidemark broker list'");
    }
  }

  /**
   * Returns the assignment of each partition with a replica on this broker, or of all partitions
   * for -1.
   */
  public Map<TopicPartition, List<Integer>> replicas(int onBroker) {
    Map<TopicPartition, List<Integer>> found = new TreeMap<>(ORDER);
    partitions.forEach((partition, info) -> {
      List<Integer> ids = ids(info.replicas());
      if (onBroker < 0 || ids.contains(onBroker)) {
        found.put(partition, ids);
      }
    });
    return found;
  }

  public static List<Integer> ids(List<Node> nodes) {
    return new ArrayList<>(nodes.stream().map(Node::id).toList());
  }
}
