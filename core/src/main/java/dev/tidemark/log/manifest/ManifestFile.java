package dev.tidemark.log.manifest;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes a partition directory's {@link ReplicaManifest}: a version, the components in
 * their order, and the CRC-32C of all that. Numbers are big-endian. All methods block.
 */
public final class ManifestFile {
  private static final Logger LOG = LoggerFactory.getLogger(ManifestFile.class);

  public static final String NAME = "tidemark-manifest";
  private static final byte VERSION = 1;
  private static final int MAX_FIXED_BYTES = 512;

  private ManifestFile() {}

  /** Whether a directory with these files can have any manifest but the empty one. */
  public static boolean isAmong(List<String> names) {
    return names.contains(NAME) || !Collections.disjoint(names, LegacyImport.FILES);
  }

  /** Rebuilds the manifest if the file is missing or damaged. Changes nothing. */
  public static ReplicaManifest read(Directory partition) throws IOException {
    if (!partition.exists(NAME)) {
      return LegacyImport.read(partition, 0);
    }
    ByteBuffer file = ByteBuffer.wrap(partition.readAll(NAME));
    if (hasValidCrc(file) && file.get() == VERSION) {
      return parse(file);
    }
    LOG.error(
        "{}/{} is damaged, and is rebuilt. No record is lost. If the partition has other replicas, this one is not elected until it has caught up",
        partition.path(),
        NAME);
    return ReplicaManifest.EMPTY
        .withRebuilt(true)
        .withExpectedEnd(ReplicaManifest.UNKNOWN_END)
        .withPurged(PurgeMark.UNKNOWN);
  }

  /** Durably applies {@link LogEdit.ExpectEnd} to a log that is not open. */
  public static void expectEnd(Directory partition, long offset) throws IOException {
    ReplicaManifest old = read(partition);
    if (offset > old.expectedEndOffset()) {
      write(partition, new LogEdit.ExpectEnd(offset).applyTo(old));
    }
  }

  /** Durably leaves the arrival times of a log that is not open to its segments' files. */
  public static void forgetArrivals(Directory partition) throws IOException {
    ReplicaManifest old = read(partition);
    if (!old.arrivals().isEmpty()) {
      write(partition, old.withArrivals(List.of()));
    }
  }

  private static ReplicaManifest parse(ByteBuffer file) {
    return new ReplicaManifest(
        file.getLong(),
        file.getLong(),
        new ReplicaManifest.Evicted(file.getLong(), file.getInt()),
        CompactionState.read(file),
        new PurgeMark(file.getLong(), file.getLong()),
        new PassTimes(
            IntStream.range(0, file.get())
                .mapToObj(i -> new PassTimes.Pass(file.getLong(), file.getLong()))
                .toList()),
        new ReplicaManifest.Copied(file.getLong(), file.getInt()),
        file.get() != 0,
        Arrival.readAll(file.limit(file.limit() - Integer.BYTES)));
  }

  /** Only a {@link LogEditor} may call this while the log is open. */
  public static void write(Directory partition, ReplicaManifest manifest) throws IOException {
    byte[] arrivals = Arrival.toBytes(manifest.arrivals());
    ByteBuffer file = ByteBuffer.allocate(MAX_FIXED_BYTES + arrivals.length).put(VERSION);
    file.putLong(manifest.logStartOffset()).putLong(manifest.expectedEndOffset());
    file.putLong(manifest.evicted().offset()).putInt(manifest.evicted().leaderEpoch());
    manifest.compaction().writeTo(file);
    file.putLong(manifest.purged().endOffset()).putLong(manifest.purged().stamp());
    file.put((byte) manifest.passes().passes().size());
    manifest
        .passes()
        .passes()
        .forEach(pass -> file.putLong(pass.endOffset()).putLong(pass.wallMs()));
    file.putLong(manifest.copied().endOffset()).putInt(manifest.copied().sourceId());
    file.put((byte) (manifest.isRebuilt() ? 1 : 0));
    file.put(arrivals); // earlier releases skip what follows their last field
    file.putInt(crc(file, file.position()));
    partition.writeAtomically(NAME, Arrays.copyOf(file.array(), file.position()));
    LegacyImport.deleteFiles(partition);
  }

  /** Whether the last four bytes are the CRC-32C of the others. */
  static boolean hasValidCrc(ByteBuffer file) {
    int end = file.limit() - Integer.BYTES;
    return end > 0 && file.getInt(end) == crc(file, end);
  }

  private static int crc(ByteBuffer file, int end) {
    CRC32C crc = new CRC32C();
    crc.update(file.slice(0, end));
    return (int) crc.getValue();
  }
}
