package dev.tidemark.client;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;

/**
 * Issues fencing tokens. A fence is not a lock: every claim succeeds and outranks all earlier ones.
 * The protected resource must store the highest token atomically with each write, and reject lower
 * tokens and those of another topic id.
 */
public final class Fences {
  private final TidemarkClient client;
  private final Admin admin;
  private final TopicCache topics;
  private final TokenWriter writer;

  Fences(TidemarkClient client, Admin admin, TopicCache topics, TokenWriter writer) {
    this.client = client;
    this.admin = admin;
    this.topics = topics;
    this.writer = writer;
  }

  /**
   * Appends a claim with {@code acks=all}, whatever the client's config, and returns its token.
   *
   * @param holder a description of the claimant, for people who read {@link FenceTopic}
   */
  public Token acquire(String name, String holder) {
    var claim =
        new ProducerRecord<>(
            FenceTopic.NAME, FenceTopic.PARTITION, FenceTopic.key(name), FenceTopic.value(holder));
    Deadline deadline = client.startCall();
    if (topics.describe(FenceTopic.NAME, deadline) == null) {
      createTopic(deadline);
    }
    return writer.write(claim, "all");
  }

  /**
   * Claims a fence for the group member that owns a partition, then proves the membership with a
   * synchronous commit. The order matters: if the commit came first, a member that paused between
   * the two steps could get a higher token than its successor. If the resource rejects the token
   * while the partition is still assigned, call this method again. Call it on the consumer's
   * thread.
   *
   * @param resumeOffset the offset to commit: that of the first record not yet processed
   * @throws CommitFailedException if the member no longer owns the partition
   */
  public Token acquireAsMember(
      String name, Consumer<?, ?> member, TopicPartition partition, long resumeOffset) {
    if (member.subscription().isEmpty()) {
      throw new IllegalArgumentException(
          "The consumer has no subscription, so a commit proves nothing. Use subscribe, not assign.");
    }
    Token token = acquire(name, member.groupMetadata().memberId());
    // The coordinator checks the member's generation, but not its assignment.
    if (!member.assignment().contains(partition)) {
      throw new CommitFailedException(partition + " is not assigned to this member.");
    }
    member.commitSync(Map.of(partition, new OffsetAndMetadata(resumeOffset)));
    return token;
  }

  private void createTopic(Deadline deadline) {
    int brokers =
        deadline
            .await(
                admin
                    .describeCluster(new DescribeClusterOptions().includeFencedBrokers(true))
                    .nodes(),
                "the list of brokers")
            .size();
    short replicas = FenceTopic.replicationFactor(brokers);
    NewTopic topic =
        new NewTopic(FenceTopic.NAME, 1, replicas).configs(FenceTopic.configs(replicas));
    try {
      // Map the void result to true, because await treats null as a timeout. Awaiting the topic id
      // instead would need the DescribeConfigs permission.
      deadline.await(
          admin.createTopics(List.of(topic)).all().thenApply(created -> true),
          "the creation of " + FenceTopic.NAME);
    } catch (TopicExistsException e) {
      // Another claimant created it first.
    }
  }
}
