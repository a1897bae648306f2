package dev.tidemark.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaAlteration.Op;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.AlterClientQuotasRequest;
import org.apache.kafka.common.requests.AlterClientQuotasResponse;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.requests.AlterUserScramCredentialsResponse;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** SCRAM credentials and client quotas in the metadata log. */
class UsersAndQuotasTest {
  private static final byte SHA_256 = 1;
  private static final ClientQuotaEntity ALICE = new ClientQuotaEntity(Map.of("user", "alice"));

  private SimBroker node = SimBroker.create(Map.of());

  private static ScramCredentialUpsertion upsertion(String user) {
    return new ScramCredentialUpsertion()
        .setName(user)
        .setMechanism(SHA_256)
        .setIterations(4096)
        .setSalt(new byte[] {1})
        .setSaltedPassword(new byte[32]);
  }

  private static ScramCredentialDeletion deletion(String user) {
    return new ScramCredentialDeletion().setName(user).setMechanism(SHA_256);
  }

  private List<Errors> alter(List<ScramCredentialDeletion> gone, ScramCredentialUpsertion... set) {
    var data = new AlterUserScramCredentialsRequestData().setDeletions(gone);
    var request = new AlterUserScramCredentialsRequest.Builder(data.setUpsertions(List.of(set)));
    return node
        .call(request.build(), AlterUserScramCredentialsResponse.class)
        .data()
        .results()
        .stream()
        .map(result -> Errors.forCode(result.errorCode()))
        .toList();
  }

  private List<String> users() {
    var all = new DescribeUserScramCredentialsRequestData().setUsers(null);
    var request = new DescribeUserScramCredentialsRequest.Builder(all).build();
    List<String> users = new ArrayList<>();
    node.call(request, DescribeUserScramCredentialsResponse.class)
        .data()
        .results()
        .forEach(result -> users.add(result.user()));
    return users;
  }

  private Errors alter(ClientQuotaEntity entity, boolean validateOnly, Op... ops) {
    var change = new ClientQuotaAlteration(entity, Arrays.asList(ops));
    var request = new AlterClientQuotasRequest.Builder(List.of(change), validateOnly).build();
    return Errors.forCode(
        node.call(request, AlterClientQuotasResponse.class).data().entries().get(0).errorCode());
  }

  /** Kafka's image loses the other users if it applies the removal first. */
  @ParameterizedTest
  @CsvSource({"a, b", "b, a"})
  void replacingTheOnlyUserLeavesTheNewOneAlsoAfterARestart(String old, String next) {
    alter(List.of(), upsertion(old));

    assertThat(alter(List.of(deletion(old)), upsertion(next))).containsOnly(Errors.NONE);
    assertThat(users()).containsExactly(next);
    node = node.killedAndStarted();
    assertThat(users()).containsExactly(next);
  }

  @Test
  void eachInvalidCredentialFailsIndividually() {
    assertThat(
            alter(
                List.of(deletion("absent")),
                upsertion(""),
                upsertion("few").setIterations(4095),
                upsertion("many").setIterations(16_385),
                upsertion("unsalted").setSalt(new byte[0]),
                upsertion("unknown").setMechanism((byte) 9),
                upsertion("twice"),
                upsertion("twice"),
                upsertion("fine")))
        .containsExactly(
            Errors.RESOURCE_NOT_FOUND,
            Errors.UNACCEPTABLE_CREDENTIAL,
            Errors.UNACCEPTABLE_CREDENTIAL,
            Errors.UNACCEPTABLE_CREDENTIAL,
            Errors.UNACCEPTABLE_CREDENTIAL,
            Errors.UNSUPPORTED_SASL_MECHANISM,
            Errors.DUPLICATE_RESOURCE,
            Errors.NONE);
    assertThat(users()).containsExactly("fine");
  }

  @Test
  void usersAndQuotasSurviveASnapshot() {
    node = SimBroker.create(Map.of("metadata.log.max.record.bytes.between.snapshots", "1"));
    alter(List.of(), upsertion("alice"));
    alter(ALICE, false, new Op("producer_byte_rate", 5.0), new Op("consumer_byte_rate", 6.0));
    alter(ALICE, false, new Op("producer_byte_rate", null));
    assertThat(alter(ALICE, true, new Op("request_percentage", 7.0))).isEqualTo(Errors.NONE);

    node = node.stoppedAndStarted();

    assertThat(users()).containsExactly("alice");
    assertThat(node.image().clientQuotas().entities().get(ALICE).quotas())
        .isEqualTo(Map.of("consumer_byte_rate", 6.0));
  }

  @ParameterizedTest
  @CsvSource({
    "user, alice, controller_mutation_rate, 1",
    "ip, 127.0.0.1, connection_creation_rate, 1",
    "user, '', producer_byte_rate, 1",
    "user, alice, producer_byte_rate, 0",
    "user, alice, producer_byte_rate, 1.5",
    "user, alice, producer_byte_rate, 1e19",
    "user, alice, request_percentage, NaN",
    "user, alice, consumer_byte_rate, 2"
  })
  void aQuotaThatWouldNotBeEnforcedFailsItsWholeEntity(
      String type, String name, String key, double value) {
    var entity = new ClientQuotaEntity(Map.of(type, name));

    assertThat(alter(entity, false, new Op("consumer_byte_rate", 1.0), new Op(key, value)))
        .isEqualTo(Errors.INVALID_REQUEST);
    assertThat(node.image().clientQuotas().isEmpty()).isTrue();
  }
}
