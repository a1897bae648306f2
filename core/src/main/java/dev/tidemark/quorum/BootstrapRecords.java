package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * The records that {@code format} leaves for the first active controller of a new cluster to
 * append: the initial SCRAM credentials. They are stored as one record batch, in a file beside
 * {@code meta.properties}.
 */
public final class BootstrapRecords {
  private static final String FILE = "bootstrap-records";

  private BootstrapRecords() {}

  /** Writes the file durably, unless there are no records. */
  public static void write(Directory logDir, List<ApiMessageAndVersion> records, long nowMs)
      throws IOException {
    if (!records.isEmpty()) {
      logDir.writeAtomically(FILE, Utils.toArray(MetadataBatches.encode(records, 0, 0, nowMs)));
    }
  }

  /** Reads the records; empty if the file does not exist. */
  public static List<ApiMessageAndVersion> read(Directory logDir) throws IOException {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    if (!logDir.exists(FILE)) {
      return records;
    }
    String path = logDir.path() + "/" + FILE;
    String damaged =
        path + " is damaged. Delete it if the cluster has run before; otherwise format again.";
    try {
      ByteBuffer batch = ByteBuffer.wrap(logDir.readAll(FILE));
      var _ = MetadataBatches.decode(path, batch, read -> records.addAll(read.records()));
    } catch (KafkaException e) {
      throw new IOException(damaged, e);
    }
    if (records.isEmpty()) {
      throw new IOException(damaged);
    }
    return records;
  }
}
