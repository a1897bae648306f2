package dev.tidemark.fault;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.client.Consistency;
import dev.tidemark.client.ReadResult;
import dev.tidemark.client.Session;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import dev.tidemark.fault.ServedRead.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Writes through {@link TidemarkClient}, and reads the whole topic from one rack at every level in
 * turn. All its tokens name committed records, so none may be reported lost or expired.
 */
final class LibrarySession {
  private static final List<Level> LEVELS =
      List.of(Level.EVENTUAL, Level.BOUNDED, Level.SESSION, Level.BY_LEASE);

  /** The library does not say which node served a read. */
  private static final int ANY_NODE = -1;

  private static final long PAUSE_MS = 30;

  private final TidemarkClient client;
  private final Session session;
  private final String topic;
  private final long[] positions;
  private final ClientLoop loop = new ClientLoop("library-session", PAUSE_MS, this::writeAndRead);
  private final Queue<Writer.Acknowledged> acknowledged = new ConcurrentLinkedQueue<>();
  private final Queue<ServedRead> served = new ConcurrentLinkedQueue<>();
  private final Queue<Polled> polled = new ConcurrentLinkedQueue<>();
  private final Queue<Token> tokens = new ConcurrentLinkedQueue<>();
  private int round;

  LibrarySession(Map<String, String> connection, String rack, String topic, int partitions) {
    this.client = connect(connection, rack);
    this.session = client.newSession();
    this.topic = topic;
    this.positions = new long[partitions];
    loop.start();
  }

  /** Creates a client whose timeouts are much shorter than a fault. */
  static TidemarkClient connect(Map<String, String> connection, String rack) {
    Map<String, Object> configs = new HashMap<>(connection);
    configs.putAll(
        Map.of("client.rack", rack, "default.api.timeout.ms", 5000, "request.timeout.ms", 3000));
    return TidemarkClient.connect(configs);
  }

  private void writeAndRead() {
    round++;
    TopicPartition partition = new TopicPartition(topic, round % positions.length);
    Level level = LEVELS.get(round % LEVELS.size());
    read(partition, level);
    String key = "library-" + round;
    Token token =
        session.write(
            new ProducerRecord<>(topic, partition.partition(), key.getBytes(UTF_8), new byte[0]));
    acknowledged.add(new Writer.Acknowledged(token.partition(), token.offset(), key));
    tokens.add(token);
    read(partition, level);
  }

  private void read(TopicPartition partition, Level level) {
    int index = partition.partition();
    long position = positions[index];
    long tokenOffset =
        level == Level.SESSION
            ? session.tokens(partition).stream().mapToLong(Token::offset).max().orElse(-1)
            : -1;
    long sentNs = System.nanoTime();
    ReadResult result =
        switch (level) {
          case SESSION -> session.read(partition, position);
          case EVENTUAL -> client.read(partition, position, Consistency.eventual());
          default ->
              client.read(
                  partition, position, Consistency.bounded(Duration.ofMillis(level.boundMs)));
        };
    long stalenessMs = result.staleness().map(age -> age.toMillis() + 1).orElse(-1L);
    served.add(
        new ServedRead(
            ANY_NODE,
            index,
            level,
            sentNs,
            tokenOffset,
            result.highWatermark(),
            stalenessMs,
            Map.of()));
    for (ConsumerRecord<byte[], byte[]> record : result.records()) {
      polled.add(new Polled(index, position, record.offset(), new String(record.key(), UTF_8)));
      position = record.offset() + 1;
    }
    positions[index] = position;
    tokens.add(result.token());
  }

  void stop() throws Exception {
    loop.stopWhen(
        "reads at all levels", () -> ServedRead.countByLevel(served()).size() == LEVELS.size());
    client.close();
  }

  void abandon() {
    loop.abandon();
    client.close();
  }

  List<Writer.Acknowledged> acknowledged() {
    return List.copyOf(acknowledged);
  }

  List<ServedRead> served() {
    return List.copyOf(served);
  }

  List<Polled> polled() {
    return List.copyOf(polled);
  }

  /** The tokens that its writes and reads returned. */
  List<Token> tokens() {
    return List.copyOf(tokens);
  }
}
