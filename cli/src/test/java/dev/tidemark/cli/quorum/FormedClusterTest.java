package dev.tidemark.cli.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.LocalNodes;
import dev.tidemark.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands on nodes that have neither a node id nor controller addresses in their configs. */
@Tag("slow")
@Tag("cluster")
class FormedClusterTest {
  @TempDir Path directory;

  @Test
  void itsNodesAreRestoredRecoveredAndRetired() throws Exception {
    try (LocalNodes nodes = new LocalNodes(directory, 4)) {
      for (int id = 1; id <= 4; id++) {
        nodes.config(id).keySet().removeAll(List.of("node.id", "controller.quorum.voters"));
        nodes
            .config(id)
            .put(
                "tidemark.form",
                Stream.of(1, 2, 3).map(nodes::controllerAddress).collect(Collectors.joining(",")));
      }
      assertThat(nodes.runOn(1, "format --config FILE").requireSuccess().out())
          .contains("Nothing was formatted");
      nodes.runOn(1, "allow-new-cluster --config FILE").requireSuccess();
      nodes.start(1, 2, 3);
      nodes.start(4);
      assertThat(nodes.runOn(3, "quorum add-voter --config FILE -b " + nodes.address(1)).out())
          .contains("Node 3 is a voter already");

      nodes.stop(4);
      nodes.runOn(4, "backup --config FILE --to " + directory.resolve("backup")).requireSuccess();
      nodes.replaceDisk(4);
      nodes
          .runOn(4, "restore --config FILE --from " + directory.resolve("backup"))
          .requireSuccess();

      nodes.kill(1, 2, 3);
      nodes.replaceDisk(1);
      nodes.replaceDisk(3);
      CompletableFuture<Void> emptied = CompletableFuture.runAsync(() -> nodes.start(1, 3));
      Await.until(
          "the empty nodes to listen",
          () -> nodes.runOn(2, "quorum recover --config FILE").out().contains("responds with"));
      nodes.runOn(2, "quorum recover --config FILE --yes").requireSuccess();
      nodes.start(2);
      emptied.get(60, TimeUnit.SECONDS);
      nodes.runOn(4, "quorum rejoin --config FILE --yes").requireSuccess();
      nodes.start(4);

      try (Admin admin = Admin.create(Map.of("bootstrap.servers", nodes.address(1)))) {
        awaitVoters(admin, Set.of(1, 2, 3));
        VoterRetirement.run(admin, 2);
        VoterRetirement.run(admin, 2);
        awaitVoters(admin, Set.of(1, 3, 4));
      }
    }
  }

  private static void awaitVoters(Admin admin, Set<Integer> ids) throws Exception {
    Await.until(
        "the voters " + ids,
        () ->
            admin.describeMetadataQuorum().quorumInfo().get().voters().stream()
                .map(voter -> voter.replicaId())
                .collect(Collectors.toSet())
                .equals(ids));
  }
}
