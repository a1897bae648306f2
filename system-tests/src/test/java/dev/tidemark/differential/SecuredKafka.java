package dev.tidemark.differential;

import dev.tidemark.process.TestSecurity;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Apache Kafka with an authorizer, and with the certificate and the mechanisms of {@link
 * TestSecurity}, so that its clients differ from Tidemark's only in the address.
 *
 * @param admin a super user's client
 */
record SecuredKafka(KafkaUnderTest broker, Admin admin) implements AutoCloseable {
  private static final String PLAIN_LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" password=\"%s\""
          .formatted(TestSecurity.password(TestSecurity.ADMIN));

  /** Starts the process without waiting until it serves. */
  static SecuredKafka start(Path folder, TestSecurity security, Map<String, String> more)
      throws Exception {
    List<Integer> ports = FreePorts.take(2);
    Map<String, String> configs = new HashMap<>(more);
    configs.put("node.id", "1");
    configs.put(
        "listeners",
        "SASL_SSL://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d".formatted(ports.toArray()));
    configs.put("listener.security.protocol.map", "SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT");
    configs.put("inter.broker.listener.name", "SASL_SSL");
    configs.put("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512");
    configs.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    configs.put(
        "listener.name.sasl_ssl.plain.sasl.jaas.config",
        "%s user_admin=\"%s\" user_app=\"%s\";"
            .formatted(
                PLAIN_LOGIN,
                TestSecurity.password(TestSecurity.ADMIN),
                TestSecurity.password(TestSecurity.USER)));
    configs.put(
        "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required;");
    configs.put("ssl.keystore.type", "PEM");
    configs.put("ssl.keystore.location", security.directory().resolve("node-1.pem").toString());
    configs.put("ssl.truststore.type", "PEM");
    configs.put("ssl.truststore.location", security.directory().resolve("ca.pem").toString());
    configs.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    configs.put("super.users", "User:admin;User:ANONYMOUS");
    // A broker that was killed can register again only after its session.
    configs.put("broker.session.timeout.ms", "4000");
    configs.put("broker.heartbeat.interval.ms", "500");
    KafkaUnderTest broker = KafkaUnderTest.format(folder, configs, ports.get(0), ports.get(1));
    broker.start();
    Map<String, Object> client =
        new HashMap<>(security.clientConfigs(broker.bootstrap(), TestSecurity.ADMIN));
    client.putAll(Map.of("sasl.mechanism", "PLAIN", "sasl.jaas.config", PLAIN_LOGIN + ";"));
    // Otherwise the client would spin and log until the broker listens.
    client.put("metadata.recovery.strategy", "none");
    return new SecuredKafka(broker, Admin.create(client));
  }

  /** Adds SCRAM users without any rights. */
  void addUsers(String... users) throws Exception {
    var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    admin
        .alterUserScramCredentials(
            Stream.of(users)
                .<UserScramCredentialAlteration>map(
                    user ->
                        new UserScramCredentialUpsertion(user, scram, TestSecurity.password(user)))
                .toList())
        .all()
        .get();
  }

  void allow(String user, ResourceType type, String name, AclOperation... operations)
      throws Exception {
    var resource = new ResourcePattern(type, name, PatternType.LITERAL);
    List<AclBinding> acls =
        Stream.of(operations)
            .map(one -> new AccessControlEntry("User:" + user, "*", one, AclPermissionType.ALLOW))
            .map(entry -> new AclBinding(resource, entry))
            .toList();
    admin.createAcls(acls).all().get();
    Await.until(
        "the broker to apply " + acls,
        () -> admin.describeAcls(AclBindingFilter.ANY).values().get().containsAll(acls));
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
    broker.close();
  }
}
