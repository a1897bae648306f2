package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.CompactArrayOf;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a request that repeats a key too often, before Kafka's reader sees it. That reader puts
 * keyed entries into a hash table whose growth takes cubic time for equal hashes, so a few
 * kilobytes would block a shard for minutes.
 */
final class RepeatedKeys {
  /** Entries of one array with the same hash. */
  static final int MAX_EQUAL = 256;

  /** The requests whose specification has a {@code mapKey}. */
  static final Set<ApiKeys> KEYED_APIS =
      EnumSet.of(
          ApiKeys.PRODUCE,
          ApiKeys.JOIN_GROUP,
          ApiKeys.CREATE_TOPICS,
          ApiKeys.OFFSET_FOR_LEADER_EPOCH,
          ApiKeys.ADD_PARTITIONS_TO_TXN,
          ApiKeys.ALTER_CONFIGS,
          ApiKeys.ALTER_REPLICA_LOG_DIRS,
          ApiKeys.DESCRIBE_LOG_DIRS,
          ApiKeys.CREATE_PARTITIONS,
          ApiKeys.ELECT_LEADERS,
          ApiKeys.INCREMENTAL_ALTER_CONFIGS,
          ApiKeys.OFFSET_DELETE,
          ApiKeys.BEGIN_QUORUM_EPOCH,
          ApiKeys.END_QUORUM_EPOCH,
          ApiKeys.UPDATE_FEATURES,
          ApiKeys.DESCRIBE_PRODUCERS,
          ApiKeys.BROKER_REGISTRATION,
          ApiKeys.CONTROLLER_REGISTRATION,
          ApiKeys.SHARE_FETCH,
          ApiKeys.SHARE_ACKNOWLEDGE,
          ApiKeys.ADD_RAFT_VOTER,
          ApiKeys.UPDATE_RAFT_VOTER,
          ApiKeys.ALTER_SHARE_GROUP_OFFSETS);

  /** A plain list, which gets an error for each repetition at no such cost. */
  private static final String PRODUCE_PARTITIONS = "partition_data";

  private final ByteBuffer body;
  private int fields;

  /** Each entry pays for itself, so that names whose hashes are equal by chance are accepted. */
  private long equalPairsLeft = (long) MAX_EQUAL * MAX_EQUAL;

  private RepeatedKeys(ByteBuffer body) {
    this.body = body;
  }

  /** Consumes {@code body}. Throws as a reader would if it is malformed. */
  static void check(ApiKeys api, short version, ByteBuffer body) {
    if (KEYED_APIS.contains(api)) {
      new RepeatedKeys(body).skipStruct(api.messageType.requestSchemas()[version]);
    }
  }

  /** Returns the hash of the key: the first field, and the second too after a resource type. */
  private @Nullable Integer skipStruct(Schema schema) {
    BoundField[] all = schema.fields();
    int keyFields = all.length > 1 && all[0].def.type == Type.INT8 ? 2 : 1;
    int hash = 0;
    for (int i = 0; i < all.length; i++) {
      Object value = read(all[i].def.type, all[i].def.name);
      hash = i < keyFields ? 31 * hash + Objects.hashCode(value) : hash;
    }
    return all.length == 0 || all[0].def.type.isArray() ? null : hash;
  }

  private @Nullable Object read(Type type, String name) {
    countField();
    if (type instanceof TaggedFields) {
      skipTaggedFields();
      return null;
    }
    if (!type.isArray()) {
      return type.read(body);
    }
    int length =
        type instanceof CompactArrayOf ? ByteUtils.readUnsignedVarint(body) - 1 : body.getInt();
    Type element = type.arrayElementType().orElseThrow();
    Map<Integer, Integer> counts = new HashMap<>();
    for (int i = 0; i < length; i++) {
      if (element instanceof Schema struct) {
        Integer hash = skipStruct(struct);
        if (hash != null && !name.equals(PRODUCE_PARTITIONS)) {
          count(counts.merge(hash, 1, Integer::sum), name);
        }
      } else {
        Object unused = read(element, name);
      }
    }
    return null;
  }

  /** Kafka's schema would collect them all, however many there are. None has keys. */
  private void skipTaggedFields() {
    for (int left = ByteUtils.readUnsignedVarint(body); left > 0; left--) {
      countField();
      int unusedTag = ByteUtils.readUnsignedVarint(body);
      int size = ByteUtils.readUnsignedVarint(body);
      body.position(body.position() + size);
    }
  }

  private void countField() {
    if (++fields > CountedReadable.MAX_FIELDS) {
      throw CountedReadable.tooManyFields();
    }
  }

  private void count(int equal, String array) {
    equalPairsLeft += 2 - equal;
    if (equal > MAX_EQUAL || equalPairsLeft < 0) {
      throw new InvalidRequestException(
          "the request repeats entries of '" + array + "' too often; name each one once");
    }
  }
}
