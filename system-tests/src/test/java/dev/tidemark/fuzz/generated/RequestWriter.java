package dev.tidemark.fuzz.generated;

import static dev.tidemark.fuzz.generated.Plan.any;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** Writes the frame of a plan. Kafka's own writers would reject invalid text. */
final class RequestWriter {
  /** Arrays end early when the frame has reached this size. */
  private static final int MAX_BYTES = 3 << 19;

  private static final List<Integer> COUNTS = List.of(20, 100, 250, 250, 2_000, 2_000, 20_000);
  private static final List<Long> EXTREMES =
      List.of(
          Long.MIN_VALUE,
          Long.MAX_VALUE,
          (long) Integer.MIN_VALUE,
          (long) Integer.MAX_VALUE,
          Integer.MAX_VALUE - 1L,
          -2L,
          -1L,
          0L,
          127L,
          1_000_000L);
  private static final List<String> MOSTLY_EMPTY =
      List.of("Assignments", "ForgottenTopicsData", "TopicPartitions");
  private static final List<ApiKeys> FORWARDED =
      ApiKeys.brokerApis().stream().filter(api -> api.forwardable).toList();

  private final Plan plan;
  private final Vocabulary vocabulary;
  private final LongSupplier fresh;
  private final SplittableRandom random;
  private final boolean flexible;
  private final Bulk bulk;
  private ByteBuffer out = ByteBuffer.allocate(1024);

  /** {@code fresh} gives a new number each time. */
  RequestWriter(Plan plan, Vocabulary vocabulary, LongSupplier fresh) {
    this(plan, vocabulary, fresh, null);
  }

  /** {@code bulk} decides the lengths of all arrays, unless it is null. */
  RequestWriter(Plan plan, Vocabulary vocabulary, LongSupplier fresh, Bulk bulk) {
    this.bulk = bulk;
    this.plan = plan;
    this.vocabulary = vocabulary;
    this.fresh = fresh;
    this.random = new SplittableRandom(plan.seed());
    this.flexible = plan.api().requestHeaderVersion(plan.version()) >= 2;
  }

  /** The frame without its length prefix. */
  ByteBuffer frame(int correlationId) {
    ensureCapacity(8).putShort(plan.api().id).putShort(plan.version()).putInt(correlationId);
    byte[] clientId = text(Plan.CLIENT_ID, -1);
    ensureCapacity(2).putShort((short) (clientId == null ? -1 : clientId.length));
    put(clientId);
    if (flexible) {
      varint(0);
    }
    struct(Field.request(plan.api(), plan.version()), -1);
    return out.flip();
  }

  /** {@code index} is -1 unless the entries of the enclosing array are to differ by it. */
  private void struct(Field struct, int index) {
    boolean first = true;
    for (Field field : struct.fields()) {
      if (field.tag() < 0) {
        field(field, first || isKey(field) ? index : -1);
        first = false;
      }
    }
    if (flexible) {
      taggedFields(struct);
    }
  }

  private boolean isKey(Field field) {
    return field.name().endsWith("Name") || (bulk != null && field.name().equals("TopicId"));
  }

  private void taggedFields(Field struct) {
    List<Field> tagged =
        struct.fields().stream()
            .filter(field -> field.tag() >= 0 && random.nextBoolean())
            .sorted(Comparator.comparingInt(Field::tag))
            .toList();
    varint(tagged.size());
    for (Field field : tagged) {
      int start = out.position();
      field(field, -1);
      byte[] value = writtenSince(start);
      out.position(start);
      varint(field.tag());
      varint(value.length);
      put(value);
    }
  }

  private void field(Field field, int index) {
    if (!field.isArray()) {
      value(field, index);
      return;
    }
    if (bulk != null) {
      bulkEntries(field);
      return;
    }
    Twist twist = plan.arrays().get(field.path());
    if (field.nullable() && (twist == Twist.NULL || (twist == null && random.nextInt(4) == 0))) {
      length(-1, false);
    } else if (twist == Twist.NULL || twist == Twist.EMPTY) {
      length(0, false);
    } else if (twist == null) {
      boolean rare = MOSTLY_EMPTY.contains(field.name());
      entries(field, any(rare ? List.of(0, 0, 0, 1) : List.of(1, 1, 1, 2), random), null);
    } else {
      int count = any(plan.isProduct() ? List.of(250, 20_000) : COUNTS, random);
      boolean fewer = twist == Twist.MANY && random.nextInt(8) > 0; // they take long to write
      entries(field, fewer ? Math.min(count, 2_000) : count, twist);
    }
  }

  private void bulkEntries(Field field) {
    if (field.path().equals(bulk.path())) {
      entries(
          field, bulk.entries(), bulk.keys() == Bulk.Keys.REPEATED ? Twist.REPEATED : Twist.MANY);
    } else if (bulk.path().startsWith(field.path())) {
      entries(field, 1, null);
    } else if (field.nullable() && !field.isIn("Partitions")) {
      length(-1, false); // null requests everything
    } else {
      entries(field, MOSTLY_EMPTY.contains(field.name()) ? 0 : 1, null);
    }
  }

  private void entries(Field field, int wanted, Twist twist) {
    int start = out.position();
    byte[] first = null;
    int count = 0;
    for (; count < wanted && (count == 0 || bulk != null || out.position() < MAX_BYTES); count++) {
      if (first != null) {
        put(first);
      } else {
        value(field, twist == Twist.MANY ? count : -1);
        first = twist == Twist.REPEATED ? writtenSince(start) : null;
      }
    }
    byte[] all = writtenSince(start);
    out.position(start);
    length(count, false);
    put(all);
  }

  private void value(Field field, int index) {
    Twist twist = plan.values().get(field.path());
    switch (field.type()) {
      case "struct" -> nullableStruct(field, index);
      case "string" -> sized(text(field, index), true);
      case "bytes", "records" ->
          sized(twist == Twist.NULL && field.nullable() ? null : bytes(field, twist), false);
      case "bool" ->
          ensureCapacity(1).put((byte) (twist != null || random.nextInt(4) == 0 ? 1 : 0));
      case "uuid" -> {
        boolean unknown = twist != null || index > 0;
        Uuid id = unknown ? new Uuid(9, fresh.getAsLong()) : vocabulary.id(field, random);
        if (bulk != null && index >= 0) {
          id =
              vocabulary.idOf(
                  bulk.name(index),
                  new Uuid(index + 1, bulk.keys() == Bulk.Keys.COLLIDING ? index + 1 : 9));
        }
        ensureCapacity(16)
            .putLong(id.getMostSignificantBits())
            .putLong(id.getLeastSignificantBits());
      }
      case "float64" -> {
        List<Double> extremes = List.of(Double.NaN, Double.MIN_VALUE, 1e300, -1.0, 0.0, 1.0);
        ensureCapacity(8).putDouble(twist == null ? 1e6 : any(extremes, random));
      }
      default -> number(field, twist, index);
    }
  }

  private void nullableStruct(Field field, int index) {
    boolean optional = field.nullable() && !field.isArray();
    boolean present = !optional || random.nextBoolean();
    if (optional) {
      ensureCapacity(1).put((byte) (present ? 1 : -1));
    }
    if (present) {
      struct(field, index);
    }
  }

  private void number(Field field, Twist twist, int index) {
    long value = twist == null ? vocabulary.number(field, random) : any(EXTREMES, random);
    switch (field.type()) {
      case "int8" ->
          ensureCapacity(1).put((byte) Math.max(Byte.MIN_VALUE, Math.min(Byte.MAX_VALUE, value)));
      case "int16", "uint16" ->
          ensureCapacity(2)
              .putShort((short) Math.max(Short.MIN_VALUE, Math.min(Short.MAX_VALUE, value)));
      case "int64" -> ensureCapacity(8).putLong(index < 0 ? value : index);
      default -> ensureCapacity(4).putInt(index < 0 ? (int) value : index);
    }
  }

  private byte[] text(Field field, int index) {
    Twist twist = plan.values().get(field.path());
    byte[] text;
    if (twist == Twist.NULL && field.nullable() && !field.isArray()) {
      text = null;
    } else if (twist != null) {
      text = Texts.of(twist, fresh.getAsLong(), random);
    } else if (bulk != null && index >= 0) {
      text = bulk.name(index).getBytes(UTF_8);
    } else if (index > 0) {
      text = ("t" + fresh.getAsLong()).getBytes(UTF_8);
    } else {
      text = vocabulary.text(field, fresh.getAsLong(), random);
    }
    vocabulary.remember(field.name(), text);
    return text == null && field.isArray() ? new byte[0] : text;
  }

  private byte[] bytes(Field field, Twist twist) {
    if (twist != null) {
      byte[] noise = new byte[any(List.of(0, 3, 70, 40_000), random)];
      random.nextBytes(noise);
      return noise;
    }
    return switch (field.name()) {
      case "Records" -> {
        Compression codec = random.nextInt(8) == 0 ? Compression.gzip().build() : Compression.NONE;
        SimpleRecord record = new SimpleRecord(VirtualNode.START_MS, new byte[1], new byte[20]);
        yield Utils.toArray(MemoryRecords.withRecords(codec, record).buffer());
      }
      case "Metadata" ->
          Utils.toArray(
              ConsumerProtocol.serializeSubscription(new Subscription(Vocabulary.TOPICS)));
      case "RequestData" -> {
        Plan inner = Plan.draw(any(FORWARDED, random), random);
        yield Utils.toArray(new RequestWriter(inner, vocabulary, fresh).frame(0));
      }
      case "RequestPrincipal" ->
          new DefaultKafkaPrincipalBuilder(null, null).serialize(KafkaPrincipal.ANONYMOUS);
      case "ClientHostAddress" -> new byte[] {127, 0, 0, 1};
      default -> new byte[32];
    };
  }

  private void sized(byte[] bytes, boolean isText) {
    length(bytes == null ? -1 : bytes.length, isText);
    put(bytes);
  }

  private void length(int length, boolean isText) {
    if (flexible) {
      varint(length + 1);
    } else if (isText) {
      ensureCapacity(2).putShort((short) length);
    } else {
      ensureCapacity(4).putInt(length);
    }
  }

  private void varint(int value) {
    ByteUtils.writeUnsignedVarint(value, ensureCapacity(5));
  }

  private void put(byte[] bytes) {
    if (bytes != null) {
      ensureCapacity(bytes.length).put(bytes);
    }
  }

  private byte[] writtenSince(int start) {
    byte[] bytes = new byte[out.position() - start];
    out.get(start, bytes);
    return bytes;
  }

  private ByteBuffer ensureCapacity(int bytes) {
    if (out.remaining() < bytes) {
      out = ByteBuffer.allocate(2 * out.capacity() + bytes).put(out.flip());
    }
    return out;
  }
}
