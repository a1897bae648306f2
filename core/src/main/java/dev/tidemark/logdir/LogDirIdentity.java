package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.Uuid;

/**
 * The content of a log directory's {@code meta.properties}: Kafka's version 1, plus {@code
 * tidemark.format.version}.
 *
 * @param clusterId by convention a base64 UUID
 * @param directoryId unique within the cluster
 * @param formatVersion the version of the directory's layout
 * @param hasJournal whether {@link JournalFiles} may hold records
 */
public record LogDirIdentity(
    String clusterId, int nodeId, Uuid directoryId, int formatVersion, boolean hasJournal) {
  /** The layout with manifests. New directories get it too, since their level is not yet known. */
  public static final int FORMAT = 3;

  /** The version that keeps out release 0.3.0; see {@link FormatUpgrade}. */
  public static final int UPGRADED_FORMAT = 4;

  /** The newest version that this release reads. It keeps out release 0.4.0. */
  public static final int CURRENT_FORMAT = 5;

  /** Differs from version 1 only in having a journal. */
  private static final int JOURNAL_FORMAT = 2;

  public static final String FILE = "meta.properties";

  /** The name of {@link #FILE} until a restore is complete. */
  public static final String RESTORING_FILE = FILE + ".restoring";

  /** Exists while a node that has joined a cluster formats its directories. */
  public static final String JOINING_FILE = "tidemark-joining";

  private static final String WRITER = "Written by Tidemark";
  private static final String FORMAT_KEY = "tidemark.format.version";
  private static final String JOURNAL_KEY = "tidemark.journal";

  /**
   * Entries that a directory may contain and still count as empty. Earlier launchers created {@code
   * .cache} if the directory is its user's home, and an interrupted format leaves the {@code .tmp}
   * file.
   */
  private static final List<String> NOT_DATA =
      List.of(
          "lost+found",
          ".snapshot",
          ".snapshots",
          ".zfs",
          ".cache",
          ".lock",
          FILE + ".tmp",
          JOINING_FILE,
          JOINING_FILE + ".tmp",
          NewClusterPermit.FILE,
          NewClusterPermit.FILE + ".tmp");

  /**
   * Returns empty if the directory is not formatted. Throws {@link LogDirRejectedException} if the
   * file is Apache Kafka's, is damaged, or has a newer format.
   */
  public static Optional<LogDirIdentity> read(Directory dir) throws IOException {
    return dir.exists(FILE) ? Optional.of(parse(dir.path(), dir.readAll(FILE))) : Optional.empty();
  }

  /** Throws {@link LogDirRejectedException} if a directory that is to be formatted is not empty. */
  public static void requireEmpty(Directory dir) throws IOException {
    for (String name : dir.list()) {
      if (isData(name)) {
        throw new LogDirRejectedException(
            "%s has no %s but is not empty (it contains %s). Nothing was changed; choose an empty directory."
                .formatted(dir.path(), FILE, name));
      }
    }
  }

  /** Throws {@link LogDirRejectedException} if the directory holds only part of a backup. */
  public static void requireNoInterruptedRestore(Directory dir) throws IOException {
    if (dir.exists(RESTORING_FILE)) {
      throw new LogDirRejectedException(
          "%s is incomplete, because a restore was interrupted (it contains %s): run 'tidemark restore' again."
              .formatted(dir.path(), RESTORING_FILE));
    }
  }

  /** False for the entries that an empty log directory may contain. */
  public static boolean isData(String name) {
    return !NOT_DATA.contains(name);
  }

  /** Throws if the directory is not formatted. */
  static LogDirIdentity require(Directory dir) throws IOException {
    return read(dir).orElseThrow(() -> new IOException(dir.path() + "/" + FILE + " is missing"));
  }

  /** Raises the format version of a directory that may be in use. */
  static void raiseFormat(Directory dir, int version) throws IOException {
    rewrite(dir, stored -> stored.with(version, stored.hasJournal));
  }

  /** Stores whether the journal of a directory that is in use may hold records. */
  static void setJournal(Directory dir, boolean hasJournal) throws IOException {
    rewrite(dir, stored -> stored.with(FORMAT, hasJournal));
  }

  private LogDirIdentity with(int minVersion, boolean withJournal) {
    return new LogDirIdentity(
        clusterId, nodeId, directoryId, Math.max(formatVersion, minVersion), withJournal);
  }

  /** Locks the directory, since the control shard and the checkpoint queue both change the file. */
  private static void rewrite(Directory dir, UnaryOperator<LogDirIdentity> change)
      throws IOException {
    synchronized (dir) {
      LogDirIdentity changed = change.apply(require(dir));
      BrokerEpochFiles.detachFromMetaProperties(dir);
      changed.write(dir);
    }
  }

  /** Writes the file. The directory must exist. */
  public void write(Directory dir) throws IOException {
    String text =
        ("# " + WRITER + ". Identifies the log directory; do not edit it.\n")
            + "version=1\n"
            + ("cluster.id=" + clusterId + "\n")
            + ("node.id=" + nodeId + "\n")
            + ("directory.id=" + directoryId + "\n")
            + (FORMAT_KEY + "=" + formatVersion + "\n")
            + (hasJournal ? JOURNAL_KEY + "=true\n" : "");
    dir.writeAtomically(FILE, text.getBytes(StandardCharsets.UTF_8));
  }

  private static LogDirIdentity parse(String path, byte[] content) throws IOException {
    Properties properties = new Properties();
    try {
      properties.load(new ByteArrayInputStream(content));
    } catch (IllegalArgumentException e) {
      throw damaged(path, "its text", "cannot be read: " + e.getMessage());
    }
    String format = properties.getProperty(FORMAT_KEY);
    if (format == null && !isFromKafka(properties, content)) {
      throw damaged(path, FORMAT_KEY, "is missing");
    }
    if (format == null) {
      throw new LogDirRejectedException(
          "%s contains data of Apache Kafka (its %s has no %s). Nothing was changed; choose another directory."
              .formatted(path, FILE, FORMAT_KEY));
    }
    int formatVersion = number(path, properties, FORMAT_KEY);
    if (formatVersion > CURRENT_FORMAT) {
      throw new LogDirRejectedException(
          "%s was written by a newer Tidemark (format %d, this version reads up to %d). Nothing was changed; start the newer version."
              .formatted(path, formatVersion, CURRENT_FORMAT));
    }
    return new LogDirIdentity(
        text(path, properties, "cluster.id"),
        number(path, properties, "node.id"),
        directoryId(path, properties),
        formatVersion,
        formatVersion == JOURNAL_FORMAT || properties.containsKey(JOURNAL_KEY));
  }

  /**
   * Distinguishes Apache Kafka's file, which lacks only the format key, from a damaged Tidemark
   * file.
   */
  private static boolean isFromKafka(Properties properties, byte[] content) {
    return !new String(content, StandardCharsets.UTF_8).contains(WRITER)
        && properties.containsKey("version")
        && (properties.containsKey("node.id") || properties.containsKey("broker.id"));
  }

  private static String text(String path, Properties properties, String key) {
    String value = properties.getProperty(key);
    if (value == null || value.isBlank()) {
      throw damaged(path, key, "is missing");
    }
    return value.trim();
  }

  private static int number(String path, Properties properties, String key) {
    String value = text(path, properties, key);
    try {
      return Integer.parseInt(value);
    } catch (NumberFormatException e) {
      throw damaged(path, key, "is '" + value + "'");
    }
  }

  private static Uuid directoryId(String path, Properties properties) {
    String value = text(path, properties, "directory.id");
    try {
      return Uuid.fromString(value);
    } catch (IllegalArgumentException e) {
      throw damaged(path, "directory.id", "is '" + value + "'");
    }
  }

  private static LogDirRejectedException damaged(String path, String key, String problem) {
    return new LogDirRejectedException(
        "%s/%s is damaged (%s %s): restore the file from a backup, or choose another directory."
            .formatted(path, FILE, key, problem));
  }
}
