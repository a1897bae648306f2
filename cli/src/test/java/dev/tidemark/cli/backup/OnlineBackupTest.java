package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Repeated, interrupted and damaged backups of a running cluster. */
@Tag("slow")
@Tag("storage")
class OnlineBackupTest extends WithBackedUpCluster {
  private long storedBytes() throws IOException {
    return files(".log").stream().mapToLong(file -> file.toFile().length()).sum();
  }

  private void requireRestores(String options, String name, List<String> records) throws Exception {
    restore("--topic t --as " + name + " " + options).requireSuccess();
    assertThat(cluster.read(name)).isEqualTo(records);
  }

  @Test
  void aSecondBackupCopiesWhatIsNewAndExpiredRecordsLeaveTheDirectory() throws Exception {
    fill("t", LARGE);
    backup("").requireSuccess();
    cluster.write("t", LARGE.subList(0, 2));

    assertThat(backup("--quick").requireSuccess().out()).contains("3.2 MB, of which 0.2 MB");

    assertThat(storedBytes()).isBetween(3_200_000L, 3_210_000L);
    for (Path file : files("")) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .endsWith("------");
    }
    cluster
        .admin
        .deleteRecords(Map.of(new TopicPartition("t", 0), RecordsToDelete.beforeOffset(32)))
        .all()
        .get();
    backup("--keep 2").requireSuccess();
    cluster.run("backup --verify " + backups);
    backup("--keep 2").requireSuccess();
    assertThat(storedBytes()).isZero();
    requireRestores("", "copy", List.of());
    assertThat(cluster.offset("copy", OffsetSpec.earliest())).isEqualTo(32);
  }

  @Test
  void theLastCopyOfARecreatedTopicOutlivesItsGeneration() throws Exception {
    List<String> old = fill("t", List.of("old"));
    backup("").requireSuccess();
    cluster.delete("t");
    List<String> recreated = fill("t", List.of("new"));
    assertThat(backup("--keep 1").requireSuccess().out()).contains("t was deleted");
    backup("--keep 1").requireSuccess();

    restore("--topic t --as x")
        .requireRejected(ExitCodes.FAILURE, "--generation 1 ", "--generation 3 ");
    assertThat(cluster.run("backup --list " + backups).out()).containsPattern("1 .* t .* yes");
    requireRestores("--generation 1", "a", old);
    requireRestores("--generation 3", "b", recreated);

    assertThat(backup("--keep 1 --keep-deleted 0").requireSuccess().out())
        .contains("deleted topic t from generation 1 has expired");
    restore("--topic t --generation 1").requireRejected(ExitCodes.FAILURE, "has no topic t");
  }

  @Test
  void backupsOfAWipedClusterDoNotPushOutTheLastGenerationBeforeIt() throws Exception {
    List<String> records = fill("t", List.of("a"));
    backup("--keep 1").requireSuccess();
    cluster.delete("t");
    cluster.create("auto-created", 1, Map.of());
    for (int i = 0; i < 3; i++) {
      backup("").requireSuccess();
    }

    assertThat(cluster.run("backup --list " + backups).err())
        .contains("remembers --keep 1 --keep-daily 0 --keep-weekly 0 --keep-deleted 30d");
    assertThat(files(".json.gz"))
        .map(file -> "" + file.getFileName())
        .contains("1.json.gz", "4.json.gz")
        .doesNotContain("3.json.gz");
    start(1, Map.of());
    restore("--generation 1").requireSuccess();
    assertThat(cluster.read("t")).isEqualTo(records);
  }

  @Test
  void theCopyOfADeletedTopicExpiresOnlyWhenTwoRunsAgreeOnTheTime() throws Exception {
    fill("t", List.of("a"));
    backup("--keep-deleted 1ms").requireSuccess();
    cluster.delete("t");
    backup("").requireSuccess();

    assertThat(backup("").requireSuccess().out()).doesNotContain("has expired");
    assertThat(backup("").requireSuccess().out()).contains("has expired");
  }

  @Test
  void damageIsReportedIsNeverRestoredAndIsNotInherited() throws Exception {
    List<String> records = fill("t", List.of("a", "b"));
    backup("").requireSuccess();
    flipByte(files(".log").get(0), 7); // in the base offset, which a batch's CRC omits

    CommandUnderTest verify = cluster.attempt("backup --verify " + backups);
    verify.requireRejected(ExitCodes.FAILURE, "is damaged");
    assertThat(verify.out()).contains("generation 1: t-0");
    CommandUnderTest refused = restore("--topic t --as copy");
    assertThat(refused.exitCode()).isEqualTo(ExitCodes.FAILURE);
    assertThat(refused.err()).contains("tidemark: nothing is restored");
    assertThat(cluster.describe("copy")).isNull();

    assertThat(backup("").requireSuccess().err()).contains("t-0 is copied again");
    backup("").requireSuccess();
    flipByte(files("3.json.gz").get(0), 100);
    restore("--topic t --as copy").requireRejected(ExitCodes.FAILURE, "another --generation");
    backup("").requireSuccess();
    requireRestores("", "copy", records);
  }

  private static void flipByte(Path file, int position) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[position] ^= 1;
    Files.write(file, bytes);
  }

  @Test
  void anInterruptedBackupContinuesAndKeepsASecondOneOut() throws Exception {
    List<String> first = fill("t", List.of("a"));
    backup("").requireSuccess();
    cluster.write("t", LARGE);
    var _ = background.submit(() -> backup("--rate 200kB"));
    Await.until("progress", () -> !files("progress.json.gz").isEmpty());
    CommandUnderTest second = backup("");
    assertThat(second.err()).contains("another backup is writing");
    assertThat(second.exitCode()).isEqualTo(ExitCodes.FAILURE);
    requireRestores("", "first", first);
    interrupt();

    assertThat(backup("").requireSuccess().out()).containsPattern("generation 2 .* of which [012]");

    requireRestores("", "second", cluster.read("t"));
  }

  @Test
  void aBackupFollowsAFailoverAndSavesTheRestWhileATopicIsOffline() throws Exception {
    start(3, Map.of("broker.session.timeout.ms", "3000", "broker.heartbeat.interval.ms", "300"));
    cluster.create(new NewTopic("single", Map.of(0, List.of(3))));
    cluster.write("single", List.of("a"));
    cluster.commit("billing", "single", 1);
    cluster.create(new NewTopic("t", Map.of(0, List.of(3, 2, 1))));
    cluster.write("t", LARGE);
    var running = background.submit(() -> backup("--rate 1MB --timeout 10s"));
    Await.until("the first batches", () -> files(".log").size() == 2);

    cluster.kill(3);

    assertThat(running.get().exitCode()).isEqualTo(ExitCodes.FAILURE);
    assertThat(running.get().err())
        .containsPattern("Copying: .* MB of 3.* MB, about .* left")
        .contains("only an earlier copy, or none, of single;")
        .doesNotContain("not one instant");
    requireRestores("", "copy", cluster.read("t"));
    CommandUnderTest partial = backup("--timeout 1s --keep 1");
    assertThat(partial.exitCode()).isEqualTo(ExitCodes.FAILURE);
    assertThat(partial.err()).contains("only an earlier copy, or none, of single;");
    restore("--topic single --as rescued").requireSuccess();
    assertThat(cluster.read("rescued")).hasSize(1);
    restore("--topic single --as rescued --group billing").requireSuccess();
    assertThat(cluster.committed("billing", "rescued").offset()).isOne();
  }

  @Test
  void aBootstrapServerThatDiesJustAfterItWasChosenIsReplaced() throws Exception {
    List<Integer> ports = FreePorts.take(2);
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket dying = new ServerSocket(ports.get(0), 1, loopback);
        ServerSocket late = new ServerSocket()) {
      var _ =
          background.submit(() -> {
            try (dying) {
              relayAll(dying.accept());
            }
            late.bind(new InetSocketAddress(loopback, ports.get(1)));
            while (true) {
              Socket client = late.accept();
              var unusedConnection = ClusterCalls.async(() -> relayAll(client));
            }
          });
      String servers = "127.0.0.1:%d,127.0.0.1:%d".formatted(ports.get(0), ports.get(1));

      CommandUnderTest.against(servers, "", "backup --timeout 10s --to " + backups)
          .requireSuccess();
    }
  }

  private void relayOneRequest(Socket client) throws IOException {
    var in = new DataInputStream(client.getInputStream());
    int size = in.readInt();
    ByteBuffer request = ByteBuffer.allocate(4 + size).putInt(size).put(in.readNBytes(size));
    int port = Integer.parseInt(cluster.servers.split(":", 2)[1]);
    ByteBuffer response = Caller.PLAINTEXT.send("127.0.0.1", port, request.flip());
    ByteBuffer frame = ByteBuffer.allocate(4 + response.remaining()).putInt(response.remaining());
    client.getOutputStream().write(frame.put(response).array());
  }

  /** Returns once the client has closed the connection. */
  private boolean relayAll(Socket client) throws IOException {
    try (client) {
      while (true) {
        relayOneRequest(client);
      }
    } catch (EOFException e) {
      return true;
    }
  }

  @Test
  void mistakesAreNamed() throws Exception {
    cluster.attempt("backup --to " + dir).requireRejected(ExitCodes.FAILURE, "neither empty nor");
    backup("--keep 0").requireRejected(ExitCodes.USAGE, "--keep");
    backup("--config file").requireRejected(ExitCodes.USAGE, "use one of them");
    restore("").requireRejected(ExitCodes.FAILURE, "no finished online backup");
    backup("").requireSuccess();
    restore("--as x").requireRejected(ExitCodes.USAGE, "exactly one --topic");
    restore("--topic t --as __consumer_offsets").requireRejected(ExitCodes.USAGE, "internal");
    restore("--generation 9").requireRejected(ExitCodes.FAILURE, "choose one of [1]");
    restore("--config file").requireRejected(ExitCodes.USAGE, "is an online backup");
    var downgrade = new FeatureUpdate((short) 3, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
    cluster
        .admin
        .updateFeatures(Map.of("tidemark.version", downgrade), new UpdateFeaturesOptions())
        .all()
        .get();
    Await.until("the rejection", () -> restore("").err().contains("needs level 4"));
  }

  @Test
  void aRunningMoveLeavesNoTraceInTheBackup() throws Exception {
    start(2, Map.of());
    cluster.create(new NewTopic("t", Map.of(0, List.of(1))));
    cluster.kill(2); // so that the move cannot end
    var move = Optional.of(new NewPartitionReassignment(List.of(2)));
    cluster.admin.alterPartitionReassignments(Map.of(new TopicPartition("t", 0), move)).all().get();
    cluster.run("config set --cluster " + MoveKeys.THROTTLED_RATE + "=1000");

    backup("").requireSuccess();

    try (BackupDirectory directory = BackupDirectory.forReading(backups)) {
      assertThat(directory.read(1).topics().get(0).replicationFactor()).isOne();
      assertThat(directory.read(1).cluster().configs())
          .noneMatch(one -> one.values().containsKey(MoveKeys.THROTTLED_RATE));
    }
  }
}
