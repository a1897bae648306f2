package dev.tidemark.schemas.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.store.SchemaLog.ReadPoint;
import java.util.random.RandomGenerator;

/**
 * The highest id ever used, and where the last one was issued. It is the value of a NOOP record,
 * which other registries skip.
 *
 * <p>A restore, a forced promotion or an unclean election loses the latest schemas, while records
 * and clients still carry their ids. Each of those events changes the topic id or the leader epoch.
 * A restore of whole disks looks like any restart, so every such change skips a random number of
 * ids.
 */
record IdMark(int highestId, String topicId, int leaderEpoch) {
  static final IdMark NONE = new IdMark(0, "", -1);

  private static final int MAX_SKIP = 100_000;

  /** Skips shrink as the ids run out, so that they never use the rest up. */
  private static final int SKIPS_LEFT = 1_000;

  static IdMark parse(JsonNode value) {
    return new IdMark(
        value.path("highestId").asInt(),
        value.path("topicId").asText(),
        value.path("leaderEpoch").asInt(-1));
  }

  ObjectNode toJson() {
    return JsonText.object()
        .put("highestId", highestId)
        .put("topicId", topicId)
        .put("leaderEpoch", leaderEpoch);
  }

  IdMark atLeast(int id) {
    return id > highestId ? new IdMark(id, topicId, leaderEpoch) : this;
  }

  /** The mark whose highest id is a new one. */
  IdMark next(ReadPoint point, RandomGenerator random) {
    if (highestId == Integer.MAX_VALUE) {
      throw RegistryError.NOT_PERMITTED.because(
          "The highest possible id has been imported, so no new one is left.");
    }
    boolean isUnbroken =
        highestId == 0 || (topicId.equals(point.topicId()) && leaderEpoch == point.leaderEpoch());
    int range = isUnbroken ? 0 : Math.min(MAX_SKIP, (Integer.MAX_VALUE - highestId) / SKIPS_LEFT);
    int skip = range == 0 ? 0 : random.nextInt(range / 10, range);
    return new IdMark(highestId + skip + 1, point.topicId(), point.leaderEpoch());
  }
}
