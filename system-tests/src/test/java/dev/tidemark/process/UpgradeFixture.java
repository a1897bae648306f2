package dev.tidemark.process;

import dev.tidemark.env.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;

/**
 * A zip file with the log directories of a released version's nodes, and the contents that this
 * version served from them.
 */
enum UpgradeFixture {
  FIRST_ONE_NODE_STOPPED(PreviousRelease.FIRST, 1, false),
  FIRST_ONE_NODE_KILLED(PreviousRelease.FIRST, 1, true),
  FIRST_THREE_NODES_STOPPED(PreviousRelease.FIRST, 3, false),
  FIRST_THREE_NODES_KILLED(PreviousRelease.FIRST, 3, true),
  SECOND_THREE_NODES_STOPPED(PreviousRelease.SECOND, 3, false),
  SECOND_THREE_NODES_KILLED(PreviousRelease.SECOND, 3, true),
  THIRD_THREE_NODES_STOPPED(PreviousRelease.THIRD, 3, false),
  THIRD_THREE_NODES_KILLED(PreviousRelease.THIRD, 3, true),
  FOURTH_THREE_NODES_STOPPED(PreviousRelease.FOURTH, 3, false),
  FOURTH_THREE_NODES_KILLED(PreviousRelease.FOURTH, 3, true),
  FIFTH_THREE_NODES_STOPPED(PreviousRelease.FIFTH, 3, false),
  FIFTH_THREE_NODES_KILLED(PreviousRelease.FIFTH, 3, true);

  /** The ports in the stored metadata: three for brokers, then three for controllers. */
  static final List<Integer> PORTS = List.of(19_191, 19_192, 19_193, 19_291, 19_292, 19_293);

  /** Nothing expires, however old a fixture becomes. */
  static final String CONFIG =
"""
log.retention.ms=-1
offsets.retention.minutes=2000000000
offsets.topic.num.partitions=2
""";

  /** The log directory of the standalone node that the mirror follows. */
  static final String SOURCE = "source";

  /** The directory of the cluster's online backup. */
  static final String BACKUP = "backup";

  /** The directory with a file for each object of the cluster in its bucket. */
  private static final String BUCKET = "bucket";

  private static final String CONTENTS = "contents.txt";

  final PreviousRelease release;
  final int nodes;
  final boolean killed;

  UpgradeFixture(PreviousRelease release, int nodes, boolean killed) {
    this.release = release;
    this.nodes = nodes;
    this.killed = killed;
  }

  /** Whether the fixture includes {@link SecondReleaseState}. */
  boolean hasSecondReleaseState() {
    return release != PreviousRelease.FIRST;
  }

  /** Whether the fixture includes {@link ThirdReleaseState}. */
  boolean hasThirdReleaseState() {
    return release.compareTo(PreviousRelease.THIRD) >= 0;
  }

  /** Whether the fixture includes {@link FourthReleaseState}. */
  boolean hasFourthReleaseState() {
    return release.compareTo(PreviousRelease.FOURTH) >= 0;
  }

  /** Whether the fixture includes {@link FifthReleaseState}. */
  boolean hasFifthReleaseState() {
    return release.compareTo(PreviousRelease.FIFTH) >= 0;
  }

  /** Whether its cluster has been through {@code quorum recover}. */
  boolean hasRecoveredQuorum() {
    return hasFourthReleaseState() && !killed;
  }

  /** The config of its nodes, under both the release and the current code. */
  String config(Path linkFiles) {
    return CONFIG
        + (hasSecondReleaseState() ? SecondReleaseState.CONFIG : "")
        + (hasThirdReleaseState() ? ThirdReleaseState.config(linkFiles) : "");
  }

  /** What clients can read from its nodes. */
  List<String> contents(String bootstrap, Admin admin) throws Exception {
    List<String> lines = new ArrayList<>(ClusterContents.read(bootstrap, admin));
    if (hasSecondReleaseState()) {
      lines.addAll(SecondReleaseState.read(bootstrap, admin));
    }
    return lines;
  }

  private Path file() {
    return Path.of(
        "src/test/upgrade",
        release.commit,
        (nodes == 1 ? "one-node" : "three-nodes") + (killed ? "-killed.zip" : "-stopped.zip"));
  }

  static Path logDirectory(Path root, int nodeId) {
    return root.resolve("node" + nodeId);
  }

  void write(
      List<NodeUnderTest> stopped,
      @Nullable NodeUnderTest source,
      Path backup,
      @Nullable ObjectStore bucket,
      List<String> contents)
      throws IOException {
    Files.createDirectories(file().getParent());
    Files.deleteIfExists(file());
    try (var zip = FileSystems.newFileSystem(file(), Map.of("create", true))) {
      Files.write(zip.getPath(CONTENTS), contents);
      for (NodeUnderTest node : stopped) {
        copy(node.dataDir(), logDirectory(zip.getPath("/"), node.id()));
      }
      if (source != null) {
        copy(source.dataDir(), zip.getPath(SOURCE));
      }
      if (hasFourthReleaseState()) {
        copy(backup, zip.getPath(BACKUP));
      }
      if (bucket != null) {
        download(bucket, zip.getPath(BUCKET));
      }
    }
  }

  private static void download(ObjectStore bucket, Path to) throws IOException {
    List<ObjectStore.Entry> objects = new ArrayList<>();
    bucket.list("", objects::add);
    for (ObjectStore.Entry object : objects) {
      Path file = to.resolve(object.key());
      Files.createDirectories(file.getParent());
      try (InputStream content = bucket.get(object.key(), 0, object.bytes())) {
        Files.copy(content, file);
      }
    }
  }

  /** Puts the objects that the release has uploaded into a bucket. */
  void upload(ObjectStore bucket) throws IOException {
    try (var zip = FileSystems.newFileSystem(file());
        Stream<Path> entries = Files.walk(zip.getPath(BUCKET))) {
      for (Path file : entries.filter(Files::isRegularFile).toList()) {
        bucket.put(
            zip.getPath(BUCKET).relativize(file).toString(),
            ObjectStore.Content.of(Files.readAllBytes(file)));
      }
    }
  }

  /** Unpacks the log directories and returns the expected {@link ClusterContents}. */
  List<String> unpack(Path root) throws IOException {
    try (var zip = FileSystems.newFileSystem(file())) {
      for (int id = 1; id <= nodes; id++) {
        copy(logDirectory(zip.getPath("/"), id), logDirectory(root, id));
      }
      if (hasThirdReleaseState()) {
        copy(zip.getPath(SOURCE), root.resolve(SOURCE));
      }
      if (hasFourthReleaseState()) {
        copy(zip.getPath(BACKUP), root.resolve(BACKUP));
      }
      return Files.readAllLines(zip.getPath(CONTENTS));
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> entries = Files.walk(from)) {
      for (Path entry : entries.sorted().toList()) {
        Files.copy(entry, to.resolve(from.relativize(entry).toString()));
      }
    }
  }
}
