package dev.tidemark.process;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartitionReplica;

/** The failures of a bad day, each with the finding that must come first. */
enum Failure {
  FROZEN_FOLLOWER("broker-fenced", "broker 3", "frozen"),
  KILLED_LEADER("broker-fenced", "broker 2", "records of killed-leader-0 may be lost"),
  LOST_TAIL("lost-tail", "lost-tail-0", "Broker 2 truncated"),
  NO_QUORUM(
      "no-controller",
      "cluster",
      "no partition serves reads or writes. There is no response from brokers 2, 3"),
  FULL_DISK("disk-full", "broker 3", "% full"),
  DIVERGED_REPLICA("replica-differs", "diverged-replica-0", "Broker 3 differs from its leader"),
  HANGING_TRANSACTION(
      "hanging-transaction", "hanging-transaction-0", "read_committed stops at offset 1");

  private final String check;
  private final String subject;
  private final String message;

  Failure(String check, String subject, String message) {
    this.check = check;
    this.subject = subject;
    this.message = message;
  }

  String check() {
    return check;
  }

  String subject() {
    return subject;
  }

  /** A part of the finding's message. */
  String message() {
    return message;
  }

  /** The topic that suffers. */
  String topic() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Causes the failure, which may take seconds to show. Closing the result repairs the cluster. */
  AutoCloseable inject(FailingCluster cluster) throws Exception {
    AutoCloseable undo =
        switch (this) {
          case FROZEN_FOLLOWER -> freezeFollower(cluster);
          case KILLED_LEADER -> killLeader(cluster);
          case LOST_TAIL -> killAndRestartLeader(cluster);
          case NO_QUORUM -> freezeMajority(cluster);
          case FULL_DISK -> fillDisk(cluster);
          case DIVERGED_REPLICA -> forgeBatch(cluster);
          case HANGING_TRANSACTION -> orphanTransaction(cluster);
        };
    return () -> {
      undo.close();
      cluster.recover(topic());
    };
  }

  private AutoCloseable freezeFollower(FailingCluster cluster) throws Exception {
    cluster.createTopic(topic(), List.of(1, 2, 3));
    writePastFrozenFollower(cluster);
    return cluster.nodes().node(3)::thaw;
  }

  /** Writes several records, since the follower's waiting Fetch still carries off the first. */
  private void writePastFrozenFollower(FailingCluster cluster) throws Exception {
    try (var producer = cluster.producer("acks", "1")) {
      producer.send(new ProducerRecord<>(topic(), "connected")).get();
      cluster.nodes().node(3).freeze();
      for (int i = 0; i < 5; i++) {
        producer.send(new ProducerRecord<>(topic(), "order " + i)).get();
      }
    }
  }

  private AutoCloseable killLeader(FailingCluster cluster) throws Exception {
    cluster.createTopic(topic(), List.of(2, 3));
    writePastFrozenFollower(cluster);
    NodeUnderTest leader = cluster.nodes().node(2);
    leader.kill();
    cluster.nodes().node(3).thaw();
    cluster.nodes().awaitLeader(topic(), 3);
    return () -> {
      leader.start();
      leader.awaitReady();
    };
  }

  private AutoCloseable killAndRestartLeader(FailingCluster cluster) throws Exception {
    killLeader(cluster).close();
    return () -> {};
  }

  private AutoCloseable freezeMajority(FailingCluster cluster) throws Exception {
    cluster.createTopic(topic(), List.of(1, 2, 3));
    cluster.nodes().node(2).freeze();
    cluster.nodes().node(3).freeze();
    return () -> {
      cluster.nodes().node(2).thaw();
      cluster.nodes().node(3).thaw();
    };
  }

  private AutoCloseable fillDisk(FailingCluster cluster) throws Exception {
    cluster.createTopic(topic(), List.of(1, 2, 3));
    Path full = cluster.nodes().node(3).logDirectories().get(1);
    cluster
        .nodes()
        .admin()
        .alterReplicaLogDirs(Map.of(new TopicPartitionReplica(topic(), 0, 3), full.toString()))
        .all()
        .get();
    cluster.nodes().await("the move", () -> Files.exists(full.resolve(topic() + "-0")));
    cluster.smallDisk().fillUp();
    try (var producer = cluster.producer("acks", "1")) {
      producer.send(new ProducerRecord<>(topic(), "x".repeat(100_000))).get();
    }
    return cluster.smallDisk()::free;
  }

  /** Two replicas have no majority, so the difference stays. */
  private AutoCloseable forgeBatch(FailingCluster cluster) throws Exception {
    cluster.createTopic(topic(), List.of(2, 3));
    ForgedBatch.writeInto(cluster.segment(3, topic()));
    return () -> {};
  }

  private AutoCloseable orphanTransaction(FailingCluster cluster) throws Exception {
    cluster.createTopic(topic(), List.of(1, 2, 3));
    var producer = cluster.producer("transactional.id", "forgotten");
    try {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic(), "hangs")).get();
    } finally {
      producer.close(Duration.ZERO);
    }
    cluster.nodes().admin().deleteTopics(List.of("__transaction_state")).all().get();
    return () -> cluster.command("transaction abort-hanging").requireSuccess();
  }
}
