package dev.tidemark.controller.member;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.metadata.ReplacedDirectories;
import dev.tidemark.quorum.QuorumAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.UnregisterBrokerRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.junit.jupiter.api.Test;

/** Admissions, and the inputs of the voter rule. Node 1 runs on host1 and is the only voter. */
class MemberDecisionsTest {
  private static final int NONE = AdmissionRequest.NO_ID;
  private static final long DELAY_MS = 1_000;

  private final List<QuorumProgress.Replica> voters = new ArrayList<>(List.of(replica(1, true)));
  private final List<QuorumProgress.Replica> observers = new ArrayList<>();
  private final QuorumProgress quorum =
      new QuorumProgress(1, voters, observers, Map.of(1, new QuorumAddress("host1", 9093)));
  private final VoterSurvey survey = new VoterSurvey();
  private MetadataImage image = MetadataImage.EMPTY;

  @Test
  void eachAddressGetsItsOwnIdAndKeepsIt() {
    assertThat(Stream.of(7, 8, 7).map(host -> admit(host, NONE, "").nodeId()))
        .containsExactly(2, 3, 2);
  }

  @Test
  void aRunningNodeAnUnknownNodeAndATakenIdAreRejected() {
    assertThat(admit(2, NONE, "1").error()).isEqualTo(Errors.DUPLICATE_BROKER_REGISTRATION);
    assertThat(admit(2, NONE, "9").text()).contains("no node '9'");
    assertThat(admit(2, 1, "").text()).contains("belongs to a node at another address");
    assertThat(admit(2, 5, "1").text()).contains("the node to replace is 1");
    assertThat(Member.allIn(image)).isEmpty();
  }

  @Test
  void aReplacementByAddressCanBeRepeated() {
    register(2, true);
    assertThat(admit(3, NONE, "host2:9092").nodeId()).isEqualTo(2);
    apply(new UnregisterBrokerRecord().setBrokerId(2));
    assertThat(admit(3, NONE, "host2:9092").nodeId()).isEqualTo(2);
  }

  @Test
  void internalTopicsGrowUnlessThatIsTurnedOff() {
    admit(2, NONE, "");
    assertThat(HealingConfig.growsInternalTopics(image, Map.of()).orElse(false)).isTrue();
    configure("", HealingConfig.GROW_INTERNAL_TOPICS, "false");
    admit(3, NONE, "");
    assertThat(HealingConfig.growsInternalTopics(image, Map.of()).orElse(false)).isFalse();
  }

  @Test
  void aSparesReportOfANewAddressDoesNotTurnOnGrowing() {
    Uuid disk = new Uuid(1, 2);
    apply(new Member(2, disk, null, new QuorumAddress("before", 9093), true).toRecord().message());
    observers.add(replica(2, true));

    assertThat(admit(2, 2, "2").error()).isEqualTo(Errors.NONE);

    assertThat(Member.find(image, 2).controllerAddress().host()).isEqualTo("host2");
    assertThat(HealingConfig.growsInternalTopics(image, Map.of()).orElse(false)).isFalse();
  }

  @Test
  void aNewNodeDoesNotInheritTheCordonOfARetiredOne() {
    configure("2", CordonedBrokers.KEY, CordonedBrokers.ALL);
    admit(2, 2, "");
    assertThat(CordonedBrokers.contains(image, 2)).isFalse();
  }

  @Test
  void aNewNodeDoesNotGetTheIdOfARetiredOne() {
    configure("2", CordonedBrokers.KEY, CordonedBrokers.ALL);
    configure("2", MoveKeys.RETIRED, "true");

    assertThat(admit(7, NONE, "").nodeId()).isEqualTo(3);
  }

  @Test
  void everyEarlierDiskOfANodeIsReplacedButNotItsPresentOne() {
    admit(2, NONE, "");
    admit(3, NONE, "2");
    admit(4, NONE, "2");
    admit(4, NONE, "2");

    assertThat(Stream.of(2, 3, 4))
        .filteredOn(host -> ReplacedDirectories.containsAny(image, 2, List.of(new Uuid(1, host))))
        .containsExactly(2, 3);
  }

  @Test
  void aRequestFromTheNodesOwnDiskReplacesNoneOfItsDirectories() {
    List<Uuid> directories = List.of(new Uuid(1, 2), new Uuid(5, 5));
    admit(2, NONE, "");
    apply(new RegisterBrokerRecord().setBrokerId(2).setFenced(true).setLogDirs(directories));

    assertThat(admit(2, NONE, "2").nodeId()).isEqualTo(2);
    assertThat(ReplacedDirectories.containsAny(image, 2, directories)).isFalse();
  }

  @Test
  void onlyAJoinedNodeThatServesAndIsNotCordonedIsASpare() {
    for (int id = 2; id <= 5; id++) {
      if (id != 5) {
        admit(id, id, "");
      }
      register(id, id == 3);
      observers.add(replica(id, true));
    }
    configure("4", CordonedBrokers.KEY, CordonedBrokers.ALL);
    assertThat(rule(false, 0).spares()).map(VoterRule.Spare::id).containsExactly(2);
  }

  @Test
  void aVoterIsDeadOnlyWithHealingAfterTheDelayAndOutsideAWideOutage() {
    voters.add(0, replica(2, false));
    register(2, true);
    assertThat(rule(true, 0).voters().get(0).health()).isEqualTo(VoterRule.Health.DOWN);
    assertThat(rule(false, DELAY_MS).voters().get(0).health()).isEqualTo(VoterRule.Health.DOWN);
    assertThat(rule(true, DELAY_MS).voters().get(0).health()).isEqualTo(VoterRule.Health.DEAD);
    register(3, true);
    assertThat(rule(true, DELAY_MS).voters().get(0).health()).isEqualTo(VoterRule.Health.DOWN);
  }

  private VoterRule rule(boolean heals, long nowMs) {
    return survey.rule(
        image,
        quorum,
        HealingConfig.of(
            image, Map.of(HealingConfig.ENABLE, "" + heals, HealingConfig.DELAY_MS, "" + DELAY_MS)),
        member -> true,
        nowMs);
  }

  private static QuorumProgress.Replica replica(int id, boolean runs) {
    return new QuorumProgress.Replica(id, new Uuid(1, id), runs, runs);
  }

  private Admission admit(int host, int nodeId, String replaces) {
    Member node =
        new Member(
            nodeId,
            new Uuid(1, host),
            new QuorumAddress("host" + host, 9092),
            new QuorumAddress("host" + host, 9093),
            true);
    Decision<Admission> decision =
        new AdmissionDecision(image, quorum, new AdmissionRequest(node, NONE, replaces, List.of()))
            .decide(Map.of());
    decision.records().forEach(record -> apply(record.message()));
    return requireNonNull(decision.response());
  }

  private void register(int id, boolean isFenced) {
    var record = new RegisterBrokerRecord().setBrokerId(id).setFenced(isFenced);
    record
        .endPoints()
        .add(
            new RegisterBrokerRecord.BrokerEndpoint()
                .setName("B")
                .setHost("host" + id)
                .setPort(9092));
    apply(record);
  }

  private void configure(String broker, String key, String value) {
    apply(
        new ConfigRecord()
            .setResourceType(ConfigResource.Type.BROKER.id())
            .setResourceName(broker)
            .setName(key)
            .setValue(value));
  }

  private void apply(ApiMessage record) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
    delta.replay(record);
    image = delta.apply(MetadataProvenance.EMPTY);
  }
}
