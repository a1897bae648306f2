package dev.tidemark.acl;

import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.virtual.VirtualClock;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.logging.Level;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.AuthorizerNotReadyException;
import org.apache.kafka.common.metadata.RemoveAccessControlEntryRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAclWithId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the decision cache and the audit log. It is in this module because the core's tests have no
 * logging backend.
 */
class AuthorizationTest {
  private final VirtualClock clock = new VirtualClock(0);
  private final CapturedLog log = new CapturedLog("kafka.authorizer.logger", Level.INFO);
  private MetadataImage image = MetadataImage.EMPTY;
  private boolean caughtUp = true;
  private final Authorization authorization =
      new Authorization(Map.of("super.users", "User:admin"), () -> image, () -> caughtUp, clock);

  @AfterEach
  void closeLog() {
    log.close();
  }

  private Permissions user(String name, int host) throws UnknownHostException {
    InetAddress address = InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) host});
    return authorization.of(new KafkaPrincipal("User", name), address, "Fetch");
  }

  private void commit(ApiMessage record) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
    delta.replay(record);
    image = delta.apply(MetadataProvenance.EMPTY);
  }

  private void allowAliceToReadOrdersFromOneHost() {
    StandardAcl acl =
        new StandardAcl(
            TOPIC,
            "orders",
            PatternType.PREFIXED,
            "User:alice",
            "127.0.0.1",
            READ,
            AclPermissionType.ALLOW);
    commit(new StandardAclWithId(new Uuid(1, 1), acl).toRecord());
  }

  @Test
  void aCachedDecisionHoldsOnlyForItsCallerOperationAndResourceAndUntilTheAclsChange()
      throws Exception {
    allowAliceToReadOrdersFromOneHost();
    Permissions alice = user("alice", 1);

    assertThat(alice.allows(READ, TOPIC, "orders-eu")).isTrue();
    assertThat(alice.allowsOnSomeTopic(READ)).isTrue();
    assertThat(user("bob", 1).allows(READ, TOPIC, "orders-eu")).isFalse();
    assertThat(user("alice", 2).allows(READ, TOPIC, "orders-eu")).isFalse();
    assertThat(alice.allows(WRITE, TOPIC, "orders-eu")).isFalse();
    assertThat(alice.allows(READ, GROUP, "orders-eu")).isFalse();

    commit(new RemoveAccessControlEntryRecord().setId(new Uuid(1, 1)));

    assertThat(alice.allows(READ, TOPIC, "orders-eu")).isFalse();
    assertThat(alice.allowsOnSomeTopic(READ)).isFalse();
  }

  @Test
  void onlySuperUsersAreServedUntilTheAclsAreLoaded() throws Exception {
    caughtUp = false;
    allowAliceToReadOrdersFromOneHost();

    assertThat(user("admin", 1).allows(READ, TOPIC, "orders")).isTrue();
    assertThatThrownBy(() -> user("alice", 1).allows(READ, TOPIC, "orders"))
        .isInstanceOf(AuthorizerNotReadyException.class);
    assertThat(log.lines()).singleElement().asString().contains("User:alice", "super.users");

    caughtUp = true;

    assertThat(user("alice", 1).allows(READ, TOPIC, "orders")).isTrue();
  }

  @Test
  void aDenialIsLoggedOncePerWindowOnOneLineAndFilteringIsNot() throws Exception {
    for (int i = 0; i < 4; i++) {
      user("bob", 1).allows(READ, GROUP, "a\nb");
      user("bob", 1).has(DESCRIBE, TOPIC, "listed");
      clock.advanceMs(AuditLog.WINDOW_MS / 2);
    }

    assertThat(log.lines())
        .hasSize(2)
        .containsOnly(
            "Principal = User:bob is Denied operation = READ from host = 127.0.0.1 on resource = Group:LITERAL:a?b for request = Fetch");
  }

  @Test
  void aFloodOfDenialsIsRateLimitedAndTheSuppressionIsLogged() throws Exception {
    for (int i = 0; i < 2 * AuditLog.MAX_LINES_PER_WINDOW; i++) {
      user("bob", 1).allows(READ, TOPIC, "t" + i);
    }

    assertThat(log.lines())
        .hasSize(AuditLog.MAX_LINES_PER_WINDOW + 1)
        .last()
        .asString()
        .contains("not logged");
  }
}
