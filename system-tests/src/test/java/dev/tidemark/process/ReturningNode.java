package dev.tidemark.process;

import static dev.tidemark.process.InterruptedWrites.PAGE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/**
 * A node that changes between the last release and the current code. A release that misreads a file
 * usually rebuilds it or copies the log from a leader, so that no client notices. These checks look
 * at the node's output and files instead.
 */
public final class ReturningNode {
  /**
   * The files that the last release knows. It ignores others, and leaves them stale for the next
   * upgrade. Add a name only if neither does harm; otherwise the file waits for the next level.
   */
  private static final Pattern KNOWN_FILE =
      Pattern.compile(
          """
          ( \\d{20} (-\\d+)? \\. (log|index|timeindex|txnindex|snapshot|checkpoint|losttail)
          | meta\\.properties | partition\\.metadata | quorum-state | lost-tails
          | \\.lock | \\.kafka_cleanshutdown | \\.tidemark-probe | \\.restored
          | (leader-epoch|(cleaner|log-start|recovery-point|replication)-offset)-checkpoint
          | tidemark-(broker-epoch(\\.stopped)?|checkpoint|clean-end|committed-offset|controllers)
          | tidemark-(identity|incarnations|manifest|open-losses|owner|reserve|written-from)
          | tidemark-(journal\\.|journaled-|segment-|gap-|short-|sparse-|txnindex-)\\d+
          | tidemark-(excluded|journaled-none|lineage|refetch|separate-cluster|deleted\\..*)
          ) (\\.(tmp|part|deleted|cleaned|swap))*
          """,
          Pattern.COMMENTS);

  /** Any error, and any warning about stored data. Warnings about stopped peers are expected. */
  private static final Pattern COMPLAINT =
      Pattern.compile(
          " ERROR | WARN .*(?i:damaged|corrupt|invalid|unknown|unsupported|version|ignor|rebuil"
              + "|cannot (be )?(read|replay|parse)|from (their|its) start|was copied|left alone"
              + "|unexpected end|files are missing)");

  private final NodeUnderTest node;
  private int runStart;
  private String lastSnapshot = "";
  private boolean isKilled;
  private InterruptedWrites interrupted = InterruptedWrites.NONE;

  public ReturningNode(NodeUnderTest node) {
    this.node = node;
  }

  public NodeUnderTest node() {
    return node;
  }

  /** Kills the node, so that its next run may report the writes that this interrupts. */
  public void kill() throws InterruptedException {
    node.kill();
    isKilled = true;
  }

  /** Leaves a partition of the killed node as if the kill had come in the middle of an append. */
  public void tearLastWrite(String partition) throws IOException {
    Path dir = node.dataDir().resolve(partition);
    Path segment =
        dir.resolve(
            new FileDirectory(dir)
                .list().stream()
                    .filter(name -> name.endsWith(".log"))
                    .max(String::compareTo)
                    .get());
    ByteBuffer batch =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[PAGE_BYTES]))
            .buffer();
    int untilNextPage = PAGE_BYTES - (int) (Files.size(segment) % PAGE_BYTES);
    // A segment that ends at a page boundary may be torn already.
    if (untilNextPage < PAGE_BYTES) {
      Files.write(segment, Utils.toArray(batch, 0, untilNextPage), StandardOpenOption.APPEND);
    }
  }

  /** Chooses the release for the next start of the stopped node. */
  public void install(Installation release) throws IOException {
    node.install(release);
    runStart = node.log().length();
    lastSnapshot = newestSnapshot();
    interrupted = isKilled ? InterruptedWrites.in(node.dataDir()) : InterruptedWrites.NONE;
    isKilled = false;
  }

  /** The node's output since {@link #install}. */
  public String log() throws IOException {
    return node.log().substring(runStart);
  }

  /** Whether the node has a metadata snapshot that it did not have at {@link #install}. */
  public boolean hasNewSnapshot() throws IOException {
    return !newestSnapshot().equals(lastSnapshot);
  }

  private String newestSnapshot() throws IOException {
    Path metadata = node.dataDir().resolve("__cluster_metadata-0");
    if (!Files.exists(metadata)) {
      return "";
    }
    return new FileDirectory(metadata)
        .list().stream()
            .filter(name -> name.endsWith(".checkpoint"))
            .max(String::compareTo)
            .orElse("");
  }

  /** Requires that the stopped node has only files that the last release can open. */
  public void requireKnownFiles() throws IOException {
    assertThat(formatVersion(node.dataDir())).isLessThan(LogDirIdentity.CURRENT_FORMAT);
    assertThat(files())
        .as("files of node %d that the last release does not know", node.id())
        .filteredOn(file -> !KNOWN_FILE.matcher(file.getFileName().toString()).matches())
        .isEmpty();
  }

  /** Requires that the node has found fault with nothing since {@link #install}. */
  public void requireNoComplaint() throws IOException {
    assertThat(log().lines())
        .as("complaints of node %d", node.id())
        .filteredOn(line -> COMPLAINT.matcher(line).find())
        .filteredOn(line -> !interrupted.explain(line))
        .isEmpty();
    assertThat(new FileDirectory(node.dataDir()).list())
        .as("replicas that node %d has set aside", node.id())
        .noneMatch(name -> name.endsWith("-damaged") || name.endsWith("-stray"));
  }

  /** Waits until the running node has applied {@code feature upgrade}. */
  public void awaitUpgradedFormat() throws Exception {
    Await.until(
        "the new format version on node " + node.id(),
        () -> formatVersion(node.dataDir()) == LogDirIdentity.CURRENT_FORMAT);
  }

  /** Starts the last release on the stopped node, which must exit and change no file. */
  public void requireRejectedByLastRelease() throws Exception {
    Map<Path, Long> before = checksums();
    Ran ran = runLastRelease();
    assertThat(ran.exitCode()).isNotZero();
    assertThat(ran.out() + ran.err()).contains("was written by a newer Tidemark");
    assertThat(checksums()).isEqualTo(before);
  }

  /** Runs the last release's server until it exits by itself. */
  Ran runLastRelease() throws Exception {
    Installation release = PreviousRelease.last().install();
    return Ran.of(release.command(Map.of(), "server", "--config", node.config().toString()), "");
  }

  private Map<Path, Long> checksums() throws IOException {
    Map<Path, Long> checksums = new TreeMap<>();
    for (Path file : files()) {
      CRC32C crc = new CRC32C();
      crc.update(Files.readAllBytes(file));
      checksums.put(file, crc.getValue());
    }
    return checksums;
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> entries = Files.walk(node.dataDir())) {
      return entries.filter(Files::isRegularFile).toList();
    }
  }

  static int formatVersion(Path logDir) throws IOException {
    return LogDirIdentity.read(new FileDirectory(logDir)).orElseThrow().formatVersion();
  }
}
