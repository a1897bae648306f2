package dev.tidemark.quorum;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Kafka's {@code quorum-state} file, data version 1: a voter's last epoch and its vote. */
final class QuorumStateFile {
  static final String FILE = "quorum-state";

  static final int NONE = -1;

  private QuorumStateFile() {}

  /**
   * The file's fields. An id is -1 if there is no leader or no vote.
   *
   * @param votedDirectoryId the zero id if unknown
   */
  record Content(int leaderId, int epoch, int votedId, Uuid votedDirectoryId) {}

  /** The file's content; empty if the file does not exist. */
  static Optional<Content> read(Directory dir) throws IOException {
    if (!dir.exists(FILE)) {
      return Optional.empty();
    }
    try {
      Map<String, String> fields = parse(dir.readAll(FILE));
      String epoch = fields.get("leaderEpoch");
      if (epoch == null) {
        throw new IOException(
            "%s/%s is damaged: it has no leaderEpoch; restore it from a backup"
                .formatted(dir.path(), FILE));
      }
      String directoryId = fields.get("votedDirectoryId");
      return Optional.of(
          new Content(
              idOf(fields.get("leaderId")),
              Integer.parseInt(epoch),
              idOf(fields.get("votedId")),
              directoryId == null ? Uuid.ZERO_UUID : Uuid.fromString(directoryId)));
    } catch (JsonProcessingException e) {
      throw damaged(dir, "it is not valid JSON", e);
    } catch (IllegalArgumentException e) {
      throw damaged(dir, e.getMessage(), e);
    }
  }

  private static IOException damaged(Directory dir, @Nullable String reason, Exception cause) {
    return new IOException(
        "%s/%s is damaged (%s); restore it from a backup".formatted(dir.path(), FILE, reason),
        cause);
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
    String text =
        "{\"leaderId\":%d,\"leaderEpoch\":%d,\"votedId\":%d,\"votedDirectoryId\":\"%s\",\"data_version\":1}"
            .formatted(
                content.leaderId(), content.epoch(), content.votedId(), content.votedDirectoryId());
    dir.writeAtomically(FILE, text.getBytes(StandardCharsets.UTF_8));
  }
}
