package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The state that release b2ce1a1 can store and 57ce7a5 cannot: transactions, a majority topic,
 * ACLs, SCRAM users and quotas, on several data shards.
 */
final class SecondReleaseState {
  /** The open transaction is never timed out, however old a fixture becomes. */
  static final String CONFIG =
"""
tidemark.data.shards=2
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
transaction.state.log.num.partitions=2
transaction.abort.timed.out.transaction.cleanup.interval.ms=2000000000
transaction.remove.expired.transaction.cleanup.interval.ms=2000000000
""";

  static final ScramMechanism MECHANISM = ScramMechanism.SCRAM_SHA_256;

  private static final String USER = "alice";
  private static final String PASSWORD = "fixture";
  static final String MAJORITY = "majority";
  private static final List<TopicPartition> PARTITIONS =
      List.of(
          new TopicPartition("ledger", 0),
          new TopicPartition("ledger", 1),
          new TopicPartition(MAJORITY, 0));

  private SecondReleaseState() {}

  static void write(String bootstrap, Admin admin) throws Exception {
    admin
        .createTopics(
            List.of(
                new NewTopic("ledger", 2, (short) 3),
                new NewTopic(MAJORITY, 1, (short) 3)
                    .configs(Map.of("tidemark.commit.slack", "1", "min.insync.replicas", "2"))))
        .all()
        .get();
    var credential = new ScramCredentialInfo(MECHANISM, 4096);
    admin
        .alterUserScramCredentials(
            List.of(new UserScramCredentialUpsertion(USER, credential, PASSWORD)))
        .all()
        .get();
    admin
        .createAcls(
            List.of(
                new AclBinding(
                    new ResourcePattern(ResourceType.TOPIC, "major", PatternType.PREFIXED),
                    new AccessControlEntry(
                        "User:" + USER, "*", AclOperation.READ, AclPermissionType.ALLOW))))
        .all()
        .get();
    admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, USER)),
                    List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1_000_000.0)))))
        .all()
        .get();
    try (var producer = startTransaction(bootstrap, "committed")) {
      producer.commitTransaction();
    }
    try (var producer = startTransaction(bootstrap, "aborted")) {
      producer.abortTransaction();
    }
    startTransaction(bootstrap, "open")
        .close(Duration.ZERO); // a clean close would abort the transaction
    Await.until(
        "the markers",
        () ->
            admin.listTransactions().all().get().stream()
                .map(one -> one.state())
                .noneMatch(
                    Set.of(TransactionState.PREPARE_COMMIT, TransactionState.PREPARE_ABORT)
                        ::contains));
  }

  /** Its transactions are overdue at once, so that an old fixture behaves as a new one does. */
  private static KafkaProducer<String, String> startTransaction(String bootstrap, String id)
      throws Exception {
    var producer =
        new KafkaProducer<>(
            Map.of(
                "bootstrap.servers",
                bootstrap,
                "transactional.id",
                id,
                "transaction.timeout.ms",
                1),
            new StringSerializer(),
            new StringSerializer());
    producer.initTransactions();
    producer.beginTransaction();
    for (TopicPartition one : PARTITIONS) {
      producer.send(new ProducerRecord<>(one.topic(), one.partition(), "key", id)).get();
    }
    return producer;
  }

  /** One sorted line per fact, as {@link ClusterContents} has. */
  static List<String> read(String bootstrap, Admin admin) throws Exception {
    List<String> lines = new ArrayList<>();
    for (AclBinding acl : admin.describeAcls(AclBindingFilter.ANY).values().get()) {
      lines.add("acl " + acl);
    }
    admin
        .describeUserScramCredentials()
        .all()
        .get()
        .forEach(
            (user, credentials) -> lines.add("user " + user + " " + credentials.credentialInfos()));
    admin
        .describeClientQuotas(ClientQuotaFilter.all())
        .entities()
        .get()
        .forEach((entity, quotas) -> lines.add("quota " + entity.entries() + " " + quotas));
    for (var one : admin.listTransactions().all().get()) {
      lines.add(
          "transaction %s %d %s".formatted(one.transactionalId(), one.producerId(), one.state()));
    }
    for (TopicPartition partition : PARTITIONS) {
      lines.add("read-committed " + partition + " " + readCommitted(bootstrap, partition));
    }
    return lines.stream().sorted().toList();
  }

  static KafkaConsumer<String, String> committedReader(String bootstrap) {
    return new KafkaConsumer<>(
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "isolation.level",
            "read_committed",
            "fetch.max.wait.ms",
            10),
        new StringDeserializer(),
        new StringDeserializer());
  }

  /** The values below the last stable offset. */
  private static List<String> readCommitted(String bootstrap, TopicPartition partition)
      throws Exception {
    List<String> values = new ArrayList<>();
    try (var consumer = committedReader(bootstrap)) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      Await.until(
          "the last stable offset of " + partition,
          () -> {
            consumer.poll(Duration.ofMillis(20)).forEach(record -> values.add(record.value()));
            return consumer.position(partition) >= end;
          });
    }
    return values;
  }

  /**
   * Checks that the user logs in and sees only what the ACL allows, and that a successor aborts the
   * open transaction. Each partition of "ledger" must have received the record "new" since the
   * upgrade.
   */
  static void assertInEffect(String bootstrap, String saslAddress) throws Exception {
    String login =
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
            .formatted(USER, PASSWORD);
    try (Admin user =
        Admin.create(
            Map.of(
                "bootstrap.servers",
                saslAddress,
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                MECHANISM.mechanismName(),
                "sasl.jaas.config",
                login))) {
      assertThat(user.listTopics().names().get()).containsExactly(MAJORITY);
    }
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap),
            new StringSerializer(),
            new StringSerializer())) {
      producer.send(new ProducerRecord<>(MAJORITY, "new")).get();
    }
    for (TopicPartition partition : PARTITIONS) {
      assertThat(readCommitted(bootstrap, partition)).containsExactly("committed");
    }
    startTransaction(bootstrap, "open").close(Duration.ZERO);
    for (TopicPartition partition : PARTITIONS) {
      assertThat(readCommitted(bootstrap, partition)).containsExactly("committed", "new");
    }
  }
}
