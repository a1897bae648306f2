package dev.tidemark.process;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A zip file with the log directories of a released version's nodes, and what that version served
 * from them.
 */
enum UpgradeFixture {
  ONE_NODE_STOPPED(1, false),
  ONE_NODE_KILLED(1, true),
  THREE_NODES_STOPPED(3, false),
  THREE_NODES_KILLED(3, true);

  /** The ports in the stored metadata: three of brokers, then three of controllers. */
  static final List<Integer> PORTS = List.of(19_191, 19_192, 19_193, 19_291, 19_292, 19_293);

  /** Nothing expires, however old a fixture becomes. */
  static final String CONFIG =
"""
log.retention.ms=-1
offsets.retention.minutes=2000000000
offsets.topic.num.partitions=2
""";

  private static final String CONTENTS = "contents.txt";

  final int nodes;
  final boolean killed;

  UpgradeFixture(int nodes, boolean killed) {
    this.nodes = nodes;
    this.killed = killed;
  }

  private Path file() {
    return Path.of(
        "src/test/upgrade",
        PreviousRelease.COMMIT,
        name().toLowerCase(Locale.ROOT).replace('_', '-') + ".zip");
  }

  static Path logDirectory(Path root, int nodeId) {
    return root.resolve("node" + nodeId);
  }

  void write(List<NodeUnderTest> stopped, List<String> contents) throws IOException {
    Files.createDirectories(file().getParent());
    Files.deleteIfExists(file());
    try (var zip = FileSystems.newFileSystem(file(), Map.of("create", true))) {
      Files.write(zip.getPath(CONTENTS), contents);
      for (NodeUnderTest node : stopped) {
        copy(node.dataFolder(), logDirectory(zip.getPath("/"), node.id()));
      }
    }
  }

  /** Unpacks the log directories and returns the expected {@link ClusterContents}. */
  List<String> unpack(Path root) throws IOException {
    try (var zip = FileSystems.newFileSystem(file())) {
      for (int id = 1; id <= nodes; id++) {
        copy(logDirectory(zip.getPath("/"), id), logDirectory(root, id));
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
