package dev.tidemark.cli.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.tidemark.cli.LocalNodes;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts real nodes on lost, copied, replaced and retired disks, and runs what they print. */
@Tag("slow")
@Tag("commands")
class ReturningNodesTest {
  @TempDir Path directory;
  private LocalNodes nodes;

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  /** Node 1 is the only voter, and broker 2 was formatted by hand. */
  private void startTwo() throws Exception {
    nodes = new LocalNodes(directory, 1);
    nodes.start(1, 2);
    nodes.awaitStoredVoters();
    create("orders", Map.of(0, List.of(1, 2)));
  }

  private void create(String topic, Map<Integer, List<Integer>> replicas) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", nodes.address(1)))) {
      admin.createTopics(List.of(new NewTopic(topic, replicas))).all().get();
    }
    nodes.run("produce " + topic + " --partition 0", "before").requireSuccess();
  }

  private void join(int machine) {
    nodes.config(machine).remove("controller.quorum.voters");
    nodes.config(machine).put("tidemark.join", nodes.controllerAddress(1));
  }

  private String run(String line) throws IOException {
    return nodes.run(line).requireSuccess().out();
  }

  private String failedStart(int machine, String expected) {
    Throwable failure = catchThrowable(() -> nodes.start(machine));
    assertThat(failure).hasMessageContaining(expected);
    return failure.getMessage();
  }

  private static String printed(String message, String program) {
    Matcher command = Pattern.compile("'" + program + " ([^']+)'").matcher(message);
    assertThat(command.find()).as(message).isTrue();
    return command.group(1);
  }

  private void awaitHealthy(int machine) throws Exception {
    assertThat(run("broker list")).contains(nodes.address(machine));
    Await.until(
        "all replicas to be in sync",
        () -> {
          String findings = nodes.run("doctor --all").out();
          return Stream.of("offline", "under-replicated", "under-min-isr", "broker-fenced")
              .noneMatch(findings::contains);
        });
    nodes.run("produce orders", "after").requireSuccess();
    assertThat(run("consume orders --from-beginning -e")).isEqualTo("before\nafter\n");
  }

  @Test
  void aLostDiskCostsOnlyThePartitionsThatHadNoOtherReplica() throws Exception {
    startTwo();
    create("scratch", Map.of(0, List.of(1), 1, List.of(2)));
    nodes.kill(2);
    nodes.replaceDisk(2);
    join(2);

    String message = failedStart(2, "only the disk of node 2 has all records of scratch-1");
    assertThat(message).as("a pod gets no other option").doesNotContain("--replace");
    String remedy = printed(message, "tidemark");
    nodes.run("broker unregister 2").requireRejected(1, remedy);
    assertThat(run(remedy)).contains("scratch-1").doesNotContain("scratch-0", "orders");
    nodes.start(2);

    awaitHealthy(2);
    nodes.run("produce scratch --partition 1", "anew").requireSuccess();
    assertThat(run("consume scratch --from-beginning -e").lines())
        .containsExactlyInAnyOrder("before", "anew");
  }

  @Test
  void aReplacedDiskStaysOutUntilItIsReadmitted() throws Exception {
    startTwo();
    nodes.kill(2);
    join(3);
    nodes.config(3).remove("node.id");
    nodes.config(3).put("tidemark.replace", nodes.address(2));
    nodes.start(3);
    nodes.stop(3);

    failedStart(2, "node 2 was replaced");
    String message = failedStart(2, "node 2 was replaced");
    String oldDisk =
        LogDirIdentity.read(new FileDirectory(nodes.logDir(2))).orElseThrow().directoryId() + "";
    assertThat(run("config describe --cluster")).contains("directories.2=" + oldDisk);
    assertThat(run("quorum")).as("it must not pass for a new disk").doesNotContain(oldDisk);
    run(printed(message, "tidemark"));
    nodes.start(2);

    awaitHealthy(2);
  }

  @Test
  void aCloneStaysOutUntilItIsChosenOrEmptied() throws Exception {
    startTwo();
    nodes.stop(2);
    for (int clone : List.of(3, 4)) {
      copy(nodes.logDir(2), nodes.logDir(clone));
      nodes.config(clone).put("node.id", "2");
    }
    nodes.start(2);

    failedStart(3, "this disk is a copy");
    failedStart(4, "this disk is a copy");
    assertThat(run("broker list")).contains(nodes.address(2));
    nodes.stop(2);
    String message = failedStart(3, "this disk is a copy");
    assertThat(new ProcessBuilder("sh", "-c", "rm " + printed(message, "rm")).start().waitFor())
        .isZero();
    nodes.start(3);
    Utils.delete(nodes.logDir(4).toFile());
    nodes.config(4).remove("node.id");
    join(4);
    nodes.start(4);

    awaitHealthy(3);
    assertThat(nodes.run("broker list --format json").json()).hasSize(3);
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  @Test
  void aNodeThatWasRetiredWhileDeadStaysUnusedUntilItIsReadmitted() throws Exception {
    nodes = new LocalNodes(directory, 1);
    nodes.start(1, 2);
    nodes.kill(2);
    Await.until("the fencing", () -> run("broker list").contains("fenced"));
    run("broker retire 2");
    nodes.start(2);

    assertThat(run("topic create later --partitions 6")).contains("Replicas: 1.");
    assertThat(nodes.logDir(2).toFile().list()).noneMatch(name -> name.startsWith("later"));
    assertThat(nodes.run("topic create both --replication-factor 2").exitCode()).isOne();
    run("config unset --broker 2 cordoned.log.dirs tidemark.retired");
    run("topic create both --replication-factor 2");
  }
}
