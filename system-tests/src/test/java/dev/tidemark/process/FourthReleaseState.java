package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Ran;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;

/**
 * The state that release 0.3.0 can store and earlier ones cannot: a cluster that was formed by
 * address, a recovered quorum, manifests, healing configs, a restored topic, and an online backup
 * with two generations.
 *
 * @param bootstrap the address of the cluster
 * @param backup the directory of its online backup
 */
record FourthReleaseState(String bootstrap, Path backup) {
  private static final int VOTERS = 3;

  /** Forms a cluster of three voters, and recovers its quorum on node 1 if {@code recovers}. */
  static NodeCluster form(
      Installation release, DirectNetwork network, String config, boolean recovers)
      throws Exception {
    NodeCluster cluster = NodeCluster.form(VOTERS, network, config, release);
    try {
      awaitVoters(cluster.admin());
      if (recovers) {
        cluster.stopAll();
        for (NodeUnderTest node : cluster.nodes()) {
          int logged = node.log().length();
          String step = node.id() == 1 ? "recover" : "rejoin";
          run(release, "quorum", step, "--yes", "--config", node.config().toString());
          node.start();
          if (node.id() == 1) { // without topics, it is not ready before all founders are back
            Await.until(
                "an active controller",
                () -> node.log().substring(logged).contains("is the active controller"));
          }
        }
        for (NodeUnderTest node : cluster.nodes()) {
          node.awaitReady();
        }
        awaitVoters(cluster.admin());
      }
      return cluster;
    } catch (Throwable e) {
      cluster.close();
      throw e;
    }
  }

  private static void awaitVoters(Admin admin) throws Exception {
    Await.until(
        "three voters",
        () -> admin.describeMetadataQuorum().quorumInfo().get().voters().size() == VOTERS);
  }

  /** Restores the topic with an aborted and an open transaction, which leave gaps in the copy. */
  void write(Installation release) throws Exception {
    run(release, "config", "set", "--cluster", "tidemark.healing.enable=true", "-b", bootstrap);
    backUp(release);
    run(
        release,
        "restore",
        "--from",
        backup.toString(),
        "--topic=ledger",
        "--as=restored",
        "-b",
        bootstrap);
  }

  void backUp(Installation release) throws Exception {
    run(release, "backup", "--to", backup.toString(), "-b", bootstrap);
  }

  /** Checks the files of a node that has not started yet. */
  static void checkFiles(Path logDir, boolean recovered) {
    assertThat(logDir.resolve("tidemark-controllers")).exists();
    assertThat(logDir.resolve("compacted-0").resolve(ManifestFile.NAME)).exists();
    assertThat(Files.exists(logDir.resolve("metadata.replaced.1"))).isEqualTo(recovered);
  }

  /** Each writable topic must have received the record "new" since the upgrade. */
  void assertInEffect(Admin admin) throws Exception {
    awaitVoters(admin);
    assertThat(read("restored", 2)).containsExactly("committed", "new");

    admin.fenceProducers(List.of("open")).all().get(); // or the backup would wait for it
    assertThat(execute("backup", "--to", backup.toString(), "-b", bootstrap).out())
        .contains("generation 3 ");
    var ledger = admin.describeTopics(List.of("ledger")).topicNameValues().get("ledger").get();
    try (Stream<Path> files = Files.list(backup.resolve("data/" + ledger.topicId() + "-0"))) {
      assertThat(files).as("a continued copy appends to its file").hasSize(1);
    }
    assertThat(execute("backup", "--verify", backup.toString()).out().lines())
        .filteredOn(line -> line.startsWith("Intact"))
        .hasSize(3);
    restore("--topic=ledger", "--as=continued");
    assertThat(read("continued", 2)).containsExactly("committed", "new");
  }

  /**
   * After {@code feature upgrade}, the directory takes a generation of one instant, which shares
   * its files with those of the release. Both are restored.
   *
   * @param hasCuts whether the release's generations are of one instant, too
   */
  void assertContinuesWithACut(boolean hasCuts) {
    execute("backup", "--to", backup.toString(), "-b", bootstrap);
    CommandUnderTest verified = execute("backup", "--verify", backup.toString());
    assertThat(verified.out().lines()).filteredOn(line -> line.startsWith("Intact")).hasSize(4);
    if (hasCuts) {
      assertThat(verified.err()).doesNotContain("not one instant");
    } else {
      assertThat(verified.err())
          .contains("generation 2 is not one instant, because release 0.3.0 wrote it")
          .doesNotContain("generation 4 ");
    }

    restore("--topic=ledger", "--as=fourth");
    restore("--topic=ledger", "--as=second", "--generation=2");
    assertThat(readAll("fourth")).containsExactlyInAnyOrder("committed", "committed", "new", "new");
    assertThat(readAll("second")).containsExactly("committed", "committed");
  }

  private Stream<String> readAll(String topic) {
    return execute("consume", topic, "--from-beginning", "--exit-at-end", "-b", bootstrap)
        .out()
        .lines();
  }

  void restore(String... options) {
    List<String> words = new ArrayList<>(List.of("restore", "--from", backup.toString()));
    words.addAll(List.of(options));
    words.addAll(List.of("-b", bootstrap));
    execute(words.toArray(String[]::new));
  }

  private List<String> read(String topic, int count) {
    return ThirdReleaseState.read(bootstrap, topic, count);
  }

  static CommandUnderTest execute(String... words) {
    return CommandUnderTest.run(InputStream.nullInputStream(), words).requireSuccess();
  }

  private static void run(Installation release, String... words) throws Exception {
    Ran.of(release.command(Map.of(), words), "").requireSuccess();
  }
}
