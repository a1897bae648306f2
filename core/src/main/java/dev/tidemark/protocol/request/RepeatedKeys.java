package dev.tidemark.protocol.request;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.CompactArrayOf;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@link KeyHashes} and the limit on entries to a request before Kafka's reader sees it.
 */
final class RepeatedKeys {
  /**
   * The most array entries in a request. An entry of four bytes may take a hundred in the response.
   */
  static final int MAX_ENTRIES = 250_000;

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

  private final ApiKeys api;
  private final ByteBuffer body;
  private final boolean isKeyed;
  private int fields;
  private int entries;

  private final KeyHashes requestKeys;
  private final KeyHashes responseKeys = KeyHashes.ofResponse();
  private final String plainList;

  private RepeatedKeys(ApiKeys api, ByteBuffer body, int slices) {
    this.requestKeys = KeyHashes.ofRequest(slices);
    // These partitions have no key, neither in the request nor in the response.
    this.plainList = api == ApiKeys.OFFSET_FOR_LEADER_EPOCH ? "partitions" : "partition_data";
    this.api = api;
    this.body = body;
    this.isKeyed = KEYED_APIS.contains(api);
  }

  /** Consumes {@code body}. Throws as Kafka's reader would if it is malformed. */
  static void check(ApiKeys api, short version, ByteBuffer body, int slices) {
    new RepeatedKeys(api, body, slices).skipStruct(api.messageType.requestSchemas()[version]);
  }

  /**
   * Returns the hash of the struct's key: its first field, or its first two if the first is a
   * resource type.
   */
  @SuppressWarnings("ReferenceEquality") // Kafka's primitive types are singletons
  private @Nullable Integer skipStruct(Schema schema) {
    BoundField[] all = schema.fields();
    int keyFields = all.length > 1 && all[0].def.type == Type.INT8 ? 2 : 1;
    int hash = 0;
    for (int i = 0; i < all.length; i++) {
      Object value = read(all[i].def.type, all[i].def.name);
      hash = i < keyFields ? 31 * hash + Objects.hashCode(value) : hash;
    }
    if (api == ApiKeys.PRODUCE && all.length > 0 && all[0].def.type != Type.UUID) {
      hash *= 31; // the key is the name and the topic id, but each version has only one of them
    }
    return all.length == 0 || all[0].def.type.isArray() ? null : hash;
  }

  @SuppressWarnings("ReferenceEquality") // Kafka's primitive types are singletons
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
    List<Integer> hashes = new ArrayList<>();
    for (int i = 0; i < length; i++) {
      countEntry();
      if (element instanceof Schema struct) {
        Integer hash = skipStruct(struct);
        if (isKeyed && hash != null && !name.equals(plainList)) {
          hashes.add(hash);
        }
      } else {
        Object _ = read(element, name);
      }
    }
    boolean areIds = !hashes.isEmpty() && ((Schema) element).get(0).def.type == Type.UUID;
    requestKeys.add(name, hashes, areIds);
    if (api != ApiKeys.DESCRIBE_LOG_DIRS) { // never sliced, and its response has no keys
      responseKeys.add(name, hashes, areIds);
    }
    return null;
  }

  /**
   * Skips the tagged fields, which have no keys. Kafka's schema would collect them without a limit.
   */
  private void skipTaggedFields() {
    for (int left = ByteUtils.readUnsignedVarint(body); left > 0; left--) {
      countField();
      int unusedTag = ByteUtils.readUnsignedVarint(body);
      int size = ByteUtils.readUnsignedVarint(body);
      body.position(body.position() + size);
    }
  }

  private void countEntry() {
    if (++entries > MAX_ENTRIES) {
      throw RequestLimitException.tooManyEntries(MAX_ENTRIES);
    }
  }

  private void countField() {
    if (++fields > CountedReadable.MAX_FIELDS) {
      throw CountedReadable.tooManyFields();
    }
  }
}
