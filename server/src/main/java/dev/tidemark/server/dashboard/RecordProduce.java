package dev.tidemark.server.dashboard;

import dev.tidemark.server.http.HttpException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** Writes one record that a user has entered. Another leader is called as this node. */
record RecordProduce(PageRoutes.Request in, String topic) {
  private static final int MAX_HEADERS = 100;
  private static final String EXAMPLE =
      "{\"key\":{\"text\":\"k\"},\"value\":{\"text\":\"v\"},\"headers\":[{\"key\":\"h\",\"value\":\"1\"}]}";

  /** A tombstone has a value whose text is null, so that a forgotten value does not become one. */
  record Form(
      @Nullable Content key, @Nullable Content value, @Nullable List<@Nullable Entry> headers) {}

  /**
   * With {@code base64}, the text stands for other bytes. With a {@code subject}, it is JSON for
   * that subject's latest version, and for Protobuf {@code message} may name the type.
   */
  record Content(
      @Nullable String text, boolean base64, @Nullable String subject, @Nullable String message) {}

  record Entry(@Nullable String key, @Nullable String value) {}

  static Change plan(PageRoutes.Request in) {
    String topic = in.parameters().topic();
    in.viewer().require(AclOperation.WRITE, ResourceType.TOPIC, topic);
    Change.requireWritable(topic);
    return new RecordProduce(in, topic).plan(in.call().body());
  }

  private Change plan(byte[] body) {
    Form form = JsonReply.parse(body, Form.class, EXAMPLE);
    if (form.value() == null) {
      throw HttpException.invalid("The record has no value. Send JSON such as " + EXAMPLE + ".");
    }
    byte[] key = bytes("key", form.key());
    byte[] value = bytes("value", form.value());
    Header[] headers = headers(Objects.requireNonNullElse(form.headers(), List.of()));
    boolean isCompacted =
        in.layout()
            .configOf(topic, TopicConfig.CLEANUP_POLICY_CONFIG)
            .contains(TopicConfig.CLEANUP_POLICY_COMPACT);
    if (key == null && isCompacted) {
      throw HttpException.invalid(topic + " is compacted, so a record needs a key. Enter one.");
    }
    int usual = usualPartition(key, body);
    int count = in.layout().requireTopic(topic).partitions().size();
    TopicPartition partition =
        new TopicPartition(topic, in.parameters().number("partition", 0, count - 1, usual));
    BrokerCalls.Peer leader = in.calls().require(in.layout().requireLeader(partition), one -> one);

    List<String> warnings = new ArrayList<>();
    if (value == null && isCompacted) {
      warnings.add("Compaction will delete this key's earlier records, which cannot be undone.");
    }
    if (key != null && partition.partition() != usual) {
      warnings.add("Kafka's Java producer puts this key in partition " + usual + ".");
    }
    String effect =
        "Write a %s to %s. Key: %s. Value: %s. Headers: %d."
            .formatted(
                value == null ? "tombstone" : "record",
                partition,
                size(key) + schemaOf(form.key(), key),
                size(value) + schemaOf(form.value(), value),
                headers.length);
    return new Change(
        List.of(effect),
        warnings,
        effect + UUID.nameUUIDFromBytes(body),
        () -> {
          var record = new SimpleRecord(System.currentTimeMillis(), key, value, headers);
          long offset =
              Change.produce(
                  leader, partition, MemoryRecords.withRecords(Compression.NONE, record));
          return Map.of("partition", partition.partition(), "offset", offset);
        });
  }

  /** Without a key, the content chooses, so that the preview names the partition of the write. */
  private int usualPartition(byte @Nullable [] key, byte[] body) {
    List<TopicPartition> all = in.layout().partitionsOf(topic).toList();
    if (key != null) {
      int count = in.layout().requireTopic(topic).partitions().size();
      return BuiltInPartitioner.partitionForKey(key, count);
    }
    List<TopicPartition> led = all.stream().filter(one -> in.layout().leader(one) >= 0).toList();
    return led.isEmpty()
        ? 0
        : led.get(BuiltInPartitioner.partitionForKey(body, led.size())).partition();
  }

  private byte @Nullable [] bytes(String name, @Nullable Content content) {
    if (content == null || content.text() == null) {
      return null;
    }
    if (content.subject() != null) {
      if (content.subject().isEmpty()) {
        throw HttpException.invalid("The " + name + " has no subject. Enter one.");
      }
      return in.schemas()
          .encoder(in.call(), content.subject(), content.message())
          .encode(content.text());
    }
    if (!content.base64()) {
      return content.text().getBytes(StandardCharsets.UTF_8);
    }
    try {
      return Base64.getDecoder().decode(content.text().replaceAll("\\s", ""));
    } catch (IllegalArgumentException e) {
      throw HttpException.invalid(
          "The %s is not Base64: %s. Correct it, or send it as text."
              .formatted(name, e.getMessage()));
    }
  }

  private static Header[] headers(List<@Nullable Entry> entries) {
    if (entries.size() > MAX_HEADERS) {
      throw HttpException.tooLarge(
          "The console writes up to " + MAX_HEADERS + " headers. Use the HTTP API for more.");
    }
    List<Header> headers = new ArrayList<>();
    for (Entry entry : entries) {
      if (entry == null || entry.key() == null || entry.key().isEmpty()) {
        throw HttpException.invalid("A header has no name. Enter one, or remove the header.");
      }
      String value = entry.value();
      headers.add(
          new RecordHeader(
              entry.key(), value == null ? null : value.getBytes(StandardCharsets.UTF_8)));
    }
    return headers.toArray(Header[]::new);
  }

  /** The id is part of the preview, so that a newer version is not used unseen. */
  private static String schemaOf(@Nullable Content content, byte @Nullable [] bytes) {
    return content == null || content.subject() == null || bytes == null
        ? ""
        : ", with schema %d of %s".formatted(ByteBuffer.wrap(bytes).getInt(1), content.subject());
  }

  private static String size(byte @Nullable [] bytes) {
    return bytes == null ? "null" : bytes.length + (bytes.length == 1 ? " byte" : " bytes");
  }
}
