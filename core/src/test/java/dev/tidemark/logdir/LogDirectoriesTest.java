package dev.tidemark.logdir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.quorum.SingleVoterLog;
import dev.tidemark.virtual.DiskFaults.PowerLossError;
import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class LogDirectoriesTest {
  private static final String CLUSTER = "c1";

  private final VirtualClock clock = new VirtualClock(1000);
  private final SeededRandomness randomness = new SeededRandomness(5);
  private VirtualDisk disk = new VirtualDisk(1);

  private List<Directory> logDirs(String... names) {
    List<Directory> folders = new ArrayList<>();
    for (String name : names) {
      folders.add(disk.root().directory(name));
    }
    return folders;
  }

  private List<LogDirIdentity> format(String clusterId, int nodeId, String... names)
      throws IOException {
    return LogDirectories.format(
        logDirs(names),
        clusterId,
        nodeId,
        new InitialVoters.Standalone(Map.of()),
        randomness,
        clock);
  }

  private void write(String folder, String name, String text) throws IOException {
    Directory directory = disk.root().directory(folder);
    directory.create();
    directory.writeAtomically(name, text.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void formatted_directories_have_distinct_ids_and_belong_to_node_and_cluster() throws Exception {
    List<LogDirIdentity> formatted = format(CLUSTER, 3, "a", "b");
    List<LogDirIdentity> loaded = LogDirectories.load(logDirs("a", "b"), 3);

    assertThat(loaded).isEqualTo(formatted);
    assertThat(loaded.get(0).directoryId()).isNotEqualTo(loaded.get(1).directoryId());
    assertThat(loaded).allMatch(identity -> identity.clusterId().equals(CLUSTER));
  }

  @Test
  void format_writes_the_first_metadata_records_once() throws Exception {
    LogDirIdentity identity = format(CLUSTER, 1, "a").get(0);
    format(CLUSTER, 1, "a");
    int[] records = {0};
    try (SingleVoterLog log =
        new SingleVoterLog(logDirs("a").get(0), 1, identity.directoryId(), clock)) {
      log.start(batch -> records[0] += batch.records().size());
    }
    assertThat(records[0]).isEqualTo(8);
  }

  @Test
  void an_unformatted_directory_is_rejected_with_the_command_to_run() {
    assertThatThrownBy(() -> LogDirectories.load(logDirs("a"), 1))
        .isInstanceOf(LogDirRejectedException.class)
        .hasMessageContaining("tidemark format");
  }

  @Test
  void directories_of_other_nodes_or_clusters_are_rejected_and_left_unchanged() throws Exception {
    format(CLUSTER, 1, "a");
    format("c2", 1, "b");
    write("kafka", "meta.properties", "version=1\ncluster.id=x\nnode.id=1\n");
    write("newer", "meta.properties", "version=1\ntidemark.format.version=6\n");
    write("damaged", "meta.properties", "version=1\ntidemark.format.version=1\nnode.id=1\n");
    write("other", "photo.jpg", "cheese");
    write("empty", "meta.properties", "");
    write("cut", "meta.properties", "# Written by Tidemark. It says whose\nversion=1\nnode.id=1\n");
    write("torn", "meta.properties", "version=1\nnode.id=\\u00\n");

    assertRejected("node 1, but node.id is 2", () -> LogDirectories.load(logDirs("a"), 2));
    assertRejected("belongs to cluster c2", () -> LogDirectories.load(logDirs("a", "b"), 1));
    assertRejected("belongs to cluster", () -> format("c2", 1, "a"));
    assertRejected("Apache Kafka", () -> LogDirectories.load(logDirs("kafka"), 1));
    assertRejected("Apache Kafka", () -> format(CLUSTER, 1, "kafka"));
    assertRejected("newer Tidemark", () -> LogDirectories.load(logDirs("newer"), 1));
    assertRejected("cluster.id is missing", () -> LogDirectories.load(logDirs("damaged"), 1));
    for (String folder : List.of("empty", "cut", "torn")) {
      assertRejected(
          folder + "/meta.properties is damaged", () -> LogDirectories.load(logDirs(folder), 1));
    }
    assertRejected("photo.jpg", () -> format(CLUSTER, 1, "other"));
    assertThat(disk.root().directory("kafka").list()).containsExactly("meta.properties");
    assertThat(disk.root().directory("other").list()).containsExactly("photo.jpg");
  }

  @Test
  void a_copied_directory_is_rejected() throws Exception {
    format(CLUSTER, 1, "a");
    byte[] meta = disk.root().directory("a").readAll("meta.properties");
    write("b", "meta.properties", new String(meta, StandardCharsets.UTF_8));

    assertRejected("it is a copy", () -> LogDirectories.load(logDirs("a", "b"), 1));
  }

  @Test
  void an_interrupted_format_can_be_run_again() throws Exception {
    format(CLUSTER, 1, "a", "b");
    long changes = disk.faults().changes();
    for (long change = 0; change < changes; change++) {
      disk = new VirtualDisk(change);
      disk.faults().powerOffAt(change);
      try {
        format(CLUSTER, 1, "a", "b");
      } catch (PowerLossError e) {
        disk.powerLoss(change);
      }
      List<LogDirIdentity> formatted = format(CLUSTER, 1, "a", "b");
      assertThat(LogDirectories.load(logDirs("a", "b"), 1))
          .as("power off at change " + change)
          .isEqualTo(formatted);
    }
  }

  private static void assertRejected(
      String message, org.assertj.core.api.ThrowableAssert.ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOf(LogDirRejectedException.class)
        .hasMessageContaining(message);
  }

  @Test
  void an_edited_identity_is_rejected_with_its_original_value_and_nothing_changes()
      throws Exception {
    format(CLUSTER, 3, "a");
    LogDirIdentity identity = LogDirectories.load(logDirs("a"), 3).get(0);
    Directory folder = logDirs("a").get(0);
    new LogDirIdentity("edited", 3, identity.directoryId(), 1, false).write(folder);
    long changes = disk.faults().changes();
    assertRejected(
        "set cluster.id=c1 again", () -> LogDirectories.requireMetadataLog(logDirs("a"), false));
    assertRejected("set cluster.id=c1 again", () -> format("edited", 3, "a"));
    assertThat(disk.faults().changes()).isEqualTo(changes);

    new LogDirIdentity(CLUSTER, 4, identity.directoryId(), 1, false).write(folder);
    assertRejected(
        "set node.id=3 again", () -> LogDirectories.requireMetadataLog(logDirs("a"), false));
    identity.write(folder);
    LogDirectories.requireMetadataLog(logDirs("a"), false);
  }

  @Test
  void an_older_directory_gets_its_owner_recorded_at_the_next_start() throws Exception {
    LogDirIdentity identity = format(CLUSTER, 3, "a").get(0);
    Directory folder = logDirs("a").get(0);
    folder.directory(SingleVoterLog.LOG_ID.dirName()).delete(MetadataOwner.FILE);
    LogDirectories.requireMetadataLog(logDirs("a"), false);
    new LogDirIdentity("edited", 3, identity.directoryId(), 1, false).write(folder);
    assertRejected(
        "set cluster.id=c1 again", () -> LogDirectories.requireMetadataLog(logDirs("a"), false));
  }

  @Test
  void format_creates_no_metadata_log_beside_existing_partitions() throws Exception {
    format(CLUSTER, 3, "a");
    Directory folder = logDirs("a").get(0);
    folder.directory("t-0").create();
    folder.delete(SingleVoterLog.LOG_ID.dirName());
    assertRejected("contains t-0", () -> format(CLUSTER, 3, "a"));
    assertThat(folder.exists(SingleVoterLog.LOG_ID.dirName())).isFalse();
  }

  private static final String LIST =
      "1@h1:9093:AAAAAAAAAAcAAAAAAAAAAQ,2@[::1]:9093:AAAAAAAAAAcAAAAAAAAAAg";

  private void formatListed(String folder, int nodeId, String list) throws IOException {
    var _ =
        LogDirectories.format(
            logDirs(folder),
            CLUSTER,
            nodeId,
            InitialVoters.parse("CONTROLLER", list),
            randomness,
            clock);
  }

  private byte[] voters(String folder) throws IOException {
    return disk.root()
        .directory(folder)
        .directory("__cluster_metadata-0")
        .readAll("00000000000000000000-0000000000.checkpoint");
  }

  @Test
  void all_initial_controllers_get_the_same_voters_and_the_listed_directory_ids() throws Exception {
    formatListed("a", 1, LIST);
    formatListed("b", 2, LIST);

    assertThat(voters("a")).isEqualTo(voters("b"));
    assertThat(LogDirectories.load(logDirs("b"), 2).get(0).directoryId()).isEqualTo(new Uuid(7, 2));
    formatListed("a", 1, LIST);
    assertThatThrownBy(() -> formatListed("a", 1, LIST.replace("AQ,", "Aw,")))
        .isInstanceOf(LogDirRejectedException.class)
        .hasMessageContaining("directory id");
  }

  @Test
  void a_node_that_discovers_the_voters_is_formatted_without_a_metadata_log() throws Exception {
    var _ =
        LogDirectories.format(
            logDirs("a"), CLUSTER, 1, new InitialVoters.Unknown(), randomness, clock);

    assertThat(disk.root().directory("a").exists("__cluster_metadata-0")).isFalse();
    LogDirectories.requireMetadataLog(logDirs("a"), false);
  }

  @Test
  void an_invalid_controller_list_is_rejected() {
    for (String bad :
        List.of(
            "1@h:9093",
            "h:9093:AAAAAAAAAAcAAAAAAAAAAQ",
            "1@:9093:AAAAAAAAAAcAAAAAAAAAAQ",
            "1@h:0:AAAAAAAAAAcAAAAAAAAAAQ",
            LIST.replace("2@", "1@"),
            "")) {
      assertThatThrownBy(() -> InitialVoters.parse("CONTROLLER", bad))
          .as(bad)
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
