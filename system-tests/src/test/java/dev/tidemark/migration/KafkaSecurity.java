package dev.tidemark.migration;

import dev.tidemark.process.TestSecurity;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Ran;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;

/**
 * Gives a Kafka an authorizer, and the certificate and the mechanisms of {@link TestSecurity}, so
 * that its clients differ from Tidemark's only in the address.
 */
record KafkaSecurity(KafkaCluster kafka) {
  private static final String STORE_PASSWORD = "store-secret";

  Map<String, String> brokerConfigs(TestSecurity security) throws Exception {
    Map<String, String> configs = new HashMap<>();
    configs.put("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512");
    configs.put(
        "listener.name.sasl_ssl.plain.sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required user_app=\"%s\";"
            .formatted(TestSecurity.password(TestSecurity.USER)));
    configs.put(
        "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required;");
    configs.put(
        "ssl.keystore.location", toJks(security.directory().resolve("node-1.pem")).toString());
    configs.put("ssl.keystore.password", STORE_PASSWORD);
    configs.put("authorizer.class.name", kafka.release().authorizer());
    configs.put("super.users", "User:ANONYMOUS");
    return configs;
  }

  /** Kafka reads PEM files only since 2.7. */
  private static Path toJks(Path pem) throws Exception {
    Path file = pem.resolveSibling("kafka.jks");
    try (var reader = new DefaultSslEngineFactory();
        var out = Files.newOutputStream(file)) {
      reader.configure(
          new ConfigDef()
              .withClientSslSupport()
              .parse(Map.of("ssl.keystore.type", "PEM", "ssl.keystore.location", pem.toString())));
      KeyStore read = reader.keystore();
      String alias = read.aliases().nextElement();
      KeyStore store = KeyStore.getInstance("JKS");
      store.load(null, null);
      store.setKeyEntry(
          alias,
          read.getKey(alias, null),
          STORE_PASSWORD.toCharArray(),
          read.getCertificateChain(alias));
      store.store(out, STORE_PASSWORD.toCharArray());
    }
    return file;
  }

  /** Adds SCRAM users without any rights. */
  void addUsers(String... users) throws Exception {
    if (!kafka.release().hasScramApi()) {
      for (String user : users) {
        addToZooKeeper(user);
      }
      return;
    }
    var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    kafka
        .admin()
        .alterUserScramCredentials(
            Stream.of(users)
                .<UserScramCredentialAlteration>map(user ->
                    new UserScramCredentialUpsertion(user, scram, TestSecurity.password(user)))
                .toList())
        .all()
        .get();
  }

  private void addToZooKeeper(String user) throws Exception {
    ProcessBuilder command =
        JavaProgram.command(
            kafka.release().classPath(),
            "kafka.admin.ConfigCommand",
            "--zookeeper=" + kafka.zooKeeperAddress(),
            "--alter",
            "--entity-type=users",
            "--entity-name=" + user,
            "--add-config",
            "SCRAM-SHA-512=[password=%s]".formatted(TestSecurity.password(user)));
    Ran.of(command, "").requireSuccess();
  }

  void allow(String user, ResourceType type, String name, AclOperation... operations)
      throws Exception {
    var resource = new ResourcePattern(type, name, PatternType.LITERAL);
    List<AclBinding> acls =
        Stream.of(operations)
            .map(one -> new AccessControlEntry("User:" + user, "*", one, AclPermissionType.ALLOW))
            .map(entry -> new AclBinding(resource, entry))
            .toList();
    kafka.admin().createAcls(acls).all().get();
    Await.until(
        "the broker to apply " + acls,
        () -> kafka.admin().describeAcls(AclBindingFilter.ANY).values().get().containsAll(acls));
  }
}
