package dev.tidemark.quorum;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import dev.tidemark.env.Directory;
import dev.tidemark.log.common.CorruptLogException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's {@code quorum-state} file, data version 1: a voter's last epoch and its vote. An added
 * field holds a checksum, since one flipped bit turns a digit into another.
 */
final class QuorumStateFile {
  static final String FILE = "quorum-state";

  static final int NONE = -1;

  private static final String CRC = "tidemarkCrc";

  private QuorumStateFile() {}

  /**
   * The file's fields. An id is -1 if there is no leader or no vote.
   *
   * @param votedDirectoryId the zero id if unknown
   */
  record Content(int leaderId, int epoch, int votedId, Uuid votedDirectoryId) {}

  /**
   * The file's content; empty if the file does not exist. Throws {@link CorruptLogException} if it
   * is damaged.
   */
  static Optional<Content> read(Directory dir) throws IOException {
    if (!dir.exists(FILE)) {
      return Optional.empty();
    }
    try {
      Map<String, String> fields = parse(dir.readAll(FILE));
      String epoch = fields.get("leaderEpoch");
      if (epoch == null) {
        throw new IllegalArgumentException("it has no leaderEpoch");
      }
      String directoryId = fields.get("votedDirectoryId");
      Content content =
          new Content(
              idOf(fields.get("leaderId")),
              Integer.parseInt(epoch),
              idOf(fields.get("votedId")),
              directoryId == null ? Uuid.ZERO_UUID : Uuid.fromString(directoryId));
      if (fields.containsKey(CRC) && !fields.get(CRC).equals(crcOf(content))) {
        throw new IllegalArgumentException("its checksum does not match");
      }
      return Optional.of(content);
    } catch (JsonProcessingException e) {
      throw damaged(dir, "it is not valid JSON", e);
    } catch (IllegalArgumentException e) {
      throw damaged(dir, e.getMessage(), e);
    }
  }

  private static IOException damaged(Directory dir, @Nullable String reason, Exception cause) {
    var damaged =
        new CorruptLogException("%s/%s is damaged (%s)".formatted(dir.path(), FILE, reason));
    damaged.initCause(cause);
    return damaged;
  }

  private static int idOf(@Nullable String value) {
    return value == null ? NONE : Integer.parseInt(value);
  }

  /** The top-level fields. Uses the streaming API to keep Jackson Databind out of startup. */
  private static Map<String, String> parse(byte[] bytes) throws IOException {
    Map<String, String> fields = new HashMap<>();
    try (JsonParser json =
        new JsonFactory().createParser(new String(bytes, StandardCharsets.UTF_8))) {
      if (json.nextToken() == JsonToken.START_OBJECT) {
        while (json.nextValue() != JsonToken.END_OBJECT) {
          fields.put(json.currentName(), json.getText());
          json.skipChildren();
        }
      }
    }
    return fields;
  }

  /** The last epoch; 0 if the file does not exist. */
  static int readEpoch(Directory dir) throws IOException {
    return read(dir).map(Content::epoch).orElse(0);
  }

  /** Replaces the file; durable when this returns. */
  static void write(Directory dir, Content content) throws IOException {
    String text = "{%s,\"%s\":%s}".formatted(fieldsOf(content), CRC, crcOf(content));
    dir.writeAtomically(FILE, text.getBytes(StandardCharsets.UTF_8));
  }

  private static String fieldsOf(Content content) {
    return "\"leaderId\":%s,\"leaderEpoch\":%s,\"votedId\":%s,\"votedDirectoryId\":\"%s\",\"data_version\":1"
        .formatted(
            content.leaderId(), content.epoch(), content.votedId(), content.votedDirectoryId());
  }

  private static String crcOf(Content content) {
    CRC32C crc = new CRC32C();
    crc.update(fieldsOf(content).getBytes(StandardCharsets.UTF_8));
    return Long.toString(crc.getValue());
  }
}
