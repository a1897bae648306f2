package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows "Offline backups" in docs/run/backup.md on three nodes, with the commands of that page.
 */
@Tag("slow")
@Tag("storage")
class BackupRunbookIT {
  @TempDir Path backups;

  @Test
  void aRestoredClusterHasWhatItHadAtTheBackup() throws Exception {
    try (NodeCluster cluster = NodeCluster.start(3, "offsets.topic.num.partitions=2\n")) {
      cluster.command("topic create orders -p 3").requireSuccess();
      cluster.awaitInSync("orders");
      produce(cluster, "before\n".repeat(1_000));
      cluster.command("group reset-offsets billing --topic orders --to latest").requireSuccess();
      List<String> before = ClusterContents.read(cluster.bootstrap(), cluster.admin());
      assertThat(before).anyMatch(line -> line.contains("billing"));

      cluster.stopAll();
      runOnEachNode(cluster, "backup --config");
      start(cluster);
      produce(cluster, "after\n");
      assertThat(ClusterContents.read(cluster.bootstrap(), cluster.admin())).isNotEqualTo(before);

      runOnEachNode(cluster, "backup --verify");
      for (NodeUnderTest node : cluster.nodes()) {
        node.kill();
        Path aside = Files.createDirectory(node.dataDir().resolveSibling("aside"));
        for (String name : node.dataDir().toFile().list()) {
          Files.move(node.dataDir().resolve(name), aside.resolve(name));
        }
      }
      runOnEachNode(cluster, "restore");
      start(cluster);

      assertThat(ClusterContents.read(cluster.bootstrap(), cluster.admin())).isEqualTo(before);
      cluster.command("verify").requireSuccess();
      produce(cluster, "again\n");
    }
  }

  private static void produce(NodeCluster cluster, String lines) {
    CommandUnderTest.against(cluster.bootstrap(), lines, "produce orders").requireSuccess();
  }

  private static void start(NodeCluster cluster) throws Exception {
    for (NodeUnderTest node : cluster.nodes()) {
      node.start();
    }
    for (NodeUnderTest node : cluster.nodes()) {
      node.awaitReady();
    }
    cluster.awaitBrokers();
    ClusterContents.awaitInSync(cluster.admin());
  }

  private void runOnEachNode(NodeCluster cluster, String start) throws IOException {
    Matcher command =
        Pattern.compile("`bin/tidemark (" + start + " [^`]*)`")
            .matcher(Files.readString(Path.of("../docs/run/backup.md")));
    assertThat(command.find()).as(start).isTrue();
    for (NodeUnderTest node : cluster.nodes()) {
      Map<String, String> values =
          Map.of(
              "FILE",
              node.config().toString(),
              "DIR",
              backups.resolve("node-" + node.id()).toString());
      CommandUnderTest.run(
              InputStream.nullInputStream(),
              Stream.of(command.group(1).split(" "))
                  .map(word -> values.getOrDefault(word, word))
                  .toArray(String[]::new))
          .requireSuccess();
    }
  }
}
