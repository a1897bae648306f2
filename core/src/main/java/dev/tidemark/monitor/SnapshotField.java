package dev.tidemark.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.protocol.field.PrivateField;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Carries a {@link ReplicationSnapshot} in a tagged field of DescribeLogDirs, which other brokers
 * and clients skip.
 *
 * <p>The request's topic list selects the partitions. The request's tagged field holds the rest of
 * the query: the time of the oldest event to include (int64), flags (int8: 1 for groups, 2 for
 * troubled replicas only), the last partition of the previous page (int32, -1 on the first page)
 * and that partition's topic (UTF-8). The response's tagged field is JSON, so that later releases
 * can add to it.
 */
public final class SnapshotField {
  /** The request version to send. */
  public static final short VERSION = 4;

  private static final int FIXED_BYTES = Long.BYTES + 1 + Integer.BYTES;
  private static final int GROUPS = 1;
  private static final int TROUBLED_ONLY = 2;

  private SnapshotField() {}

  /** Loaded on first use, and never on the data shard. */
  private static final class Json {
    static final ObjectMapper MAPPER =
        new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
  }

  /** Returns the request for one page. */
  public static DescribeLogDirsRequestData request(SnapshotQuery query) {
    DescribeLogDirsRequestData request = new DescribeLogDirsRequestData();
    if (query.partitions() == null) {
      request.setTopics(null);
    } else {
      for (TopicPartition one : query.partitions()) {
        if (request.topics().find(one.topic()) == null) {
          request.topics().add(new DescribableLogDirTopic().setTopic(one.topic()));
        }
        request.topics().find(one.topic()).partitions().add(one.partition());
      }
    }
    TopicPartition after = Objects.requireNonNullElse(query.after(), new TopicPartition("", -1));
    byte[] topic = after.topic().getBytes(UTF_8);
    ByteBuffer field =
        ByteBuffer.allocate(FIXED_BYTES + topic.length)
            .putLong(query.eventsSinceMs())
            .put(
                (byte) ((query.groups() ? GROUPS : 0) | (query.troubledOnly() ? TROUBLED_ONLY : 0)))
            .putInt(after.partition())
            .put(topic);
    PrivateField.SNAPSHOT.put(request, field.array());
    return request;
  }

  static @Nullable SnapshotQuery queryIn(DescribeLogDirsRequestData request) {
    ByteBuffer field = PrivateField.SNAPSHOT.bufferIn(request, FIXED_BYTES);
    if (field == null) {
      return null;
    }
    long eventsSinceMs = field.getLong();
    byte flags = field.get();
    int after = field.getInt();
    List<TopicPartition> partitions =
        request.topics() == null
            ? null
            : request.topics().stream()
                .flatMap(topic ->
                    topic.partitions().stream()
                        .map(index -> new TopicPartition(topic.topic(), index)))
                .toList();
    return new SnapshotQuery(
        partitions,
        after < 0 ? null : new TopicPartition(UTF_8.decode(field).toString(), after),
        eventsSinceMs,
        (flags & GROUPS) != 0,
        (flags & TROUBLED_ONLY) != 0);
  }

  static ApiMessage response(ReplicationSnapshot page) throws IOException {
    ApiMessage response = new DescribeLogDirsResponseData();
    PrivateField.SNAPSHOT.put(response, Json.MAPPER.writeValueAsBytes(page));
    return response;
  }

  /** Returns the page in a response; null if the broker does not know the field. */
  public static @Nullable ReplicationSnapshot snapshotIn(ApiMessage response) throws IOException {
    if (((DescribeLogDirsResponseData) response).errorCode()
        == Errors.CLUSTER_AUTHORIZATION_FAILED.code()) {
      throw new IOException(
          "not authorized: this needs DESCRIBE permission on the cluster",
          Errors.CLUSTER_AUTHORIZATION_FAILED.exception());
    }
    byte[] json = PrivateField.SNAPSHOT.bytesIn(response);
    return json == null ? null : Json.MAPPER.readValue(json, ReplicationSnapshot.class);
  }
}
