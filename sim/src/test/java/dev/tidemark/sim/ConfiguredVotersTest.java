package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.logdir.InitialVoters;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumVoter;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** The voters in server.properties compared with those in the metadata log. */
class ConfiguredVotersTest {
  private final SimulatedCluster cluster = new SimulatedCluster(1, null);

  private void reformat(ClusterNode node, InitialVoters voters) throws IOException {
    node.machine().disk().replace();
    LogDirectories.format(
        List.of(node.metadataLogDir()),
        ClusterNode.CLUSTER,
        node.id(),
        voters,
        cluster.randomness(node.host() + cluster.scheduler.nowNs()),
        node.machine().clock());
  }

  @Test
  void aStaticQuorumStartsWithAMajorityAndLaterDistinguishesAnEmptyDiskFromItsVoter()
      throws IOException {
    cluster.formatted(
        List.of("controller", "controller", "controller", "broker"),
        Map.of(
            "controller.quorum.bootstrap.servers",
            "",
            "controller.quorum.voters",
            "1@n1:9093,2@n2:9093,3@n3:9093"));
    for (ClusterNode node : cluster.all()) {
      reformat(node, new InitialVoters.Unknown());
    }
    List.of(1, 2, 4).forEach(id -> cluster.node(id).start());
    cluster.awaitReady();
    assertThat(cluster.create(4, "first", 1, 1)).isEqualTo(Errors.NONE);
    cluster.node(3).start();
    cluster.scheduler.runForMs(5_000);

    cluster.all().forEach(ClusterNode::kill);
    reformat(cluster.node(3), new InitialVoters.Unknown());
    List.of(2, 3, 4).forEach(id -> cluster.node(id).start());
    cluster.scheduler.runForMs(20_000);
    assertThat(cluster.node(4).isReady()).as("the empty disk has no vote").isFalse();

    cluster.node(1).start();
    cluster.awaitReady();
    assertThat(cluster.create(4, "first", 1, 1)).isEqualTo(Errors.TOPIC_ALREADY_EXISTS);
  }

  @Test
  void aStartThatFindsNoLeaderNamesTheStoredAndTheConfiguredAddresses() throws IOException {
    cluster.formatted(
        Collections.nCopies(3, "broker,controller"),
        Map.of("initial.broker.registration.timeout.ms", "8000"));
    List<QuorumVoter> stored =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id -> new QuorumVoter(id, new Uuid(7, id), new QuorumAddress("n" + id, 7000)))
            .toList();
    for (ClusterNode node : cluster.all()) {
      reformat(node, new InitialVoters.Listed("CONTROLLER", stored));
    }
    cluster.node(1).start(); // a majority would find each other at the configured addresses
    cluster.scheduler.runForMs(9_000);

    assertThat(cluster.node(1).failures())
        .singleElement()
        .asString()
        .contains("1@n1:7000,2@n2:7000,3@n3:7000", "n2:9093", "list the current addresses");
  }
}
