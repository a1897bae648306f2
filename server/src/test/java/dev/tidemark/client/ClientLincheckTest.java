package dev.tidemark.client;

import static dev.tidemark.race.Interleavings.explore;
import static dev.tidemark.race.Interleavings.inParallel;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.race.Interleavings;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The state that threads share when they use one {@link TidemarkClient}. */
@Tag("nightly")
@Tag("random")
class ClientLincheckTest {
  private static final TopicPartition PARTITION = new TopicPartition("tides", 0);
  private static final Uuid TOPIC_ID = new Uuid(1, 1);
  private static final ReadPoint POINT = new ReadPoint(TOPIC_ID, 0, 1, 1, new Moment(0, 0));

  @Test
  void aSessionKeepsTheTokensOfConcurrentWrites() {
    Token first = new Token(TOPIC_ID, 0, 5, 0);
    Token second = new Token(TOPIC_ID, 0, 3, 1);
    explore(() -> {
      Session session = new Session(null);
      inParallel(() -> session.observe("tides", first), () -> session.observe("tides", second));
      assertEquals(2, session.tokens(PARTITION).size());
    });
  }

  @Test
  void anAcknowledgementThatArrivesAsTheResolverEndsIsNotForgotten() {
    ClientConfig config = new ClientConfig(Map.of());
    KafkaException unavailable = new KafkaException("unavailable");
    Admin admin =
        (Admin)
            Proxy.newProxyInstance(
                Admin.class.getClassLoader(),
                new Class<?>[] {Admin.class},
                (proxy, method, arguments) -> {
                  throw unavailable;
                });
    explore(() -> {
      ReadPoints points = new ReadPoints(admin, new TopicCache(admin), false, false);
      var resolver = new TokenResolver(PARTITION, config, points, null, Runnable::run);
      var first =
          new TokenResolver.Acknowledged(
              "a", 0, POINT, config.deadline(), new CompletableFuture<>());
      var second =
          new TokenResolver.Acknowledged(
              "b", 1, POINT, config.deadline(), new CompletableFuture<>());
      inParallel(() -> resolver.add(first), () -> resolver.add(second));
      assertTrue(first.token().isDone() && second.token().isDone());
    });
  }

  @Test
  void aCursorThatIsReturnedDuringTheCloseIsClosedOnce() {
    Cursor.Key key = Cursor.Key.of(PARTITION, POINT, ClientConfig.Route.LEADER);
    explore(() -> {
      AtomicInteger open = new AtomicInteger();
      CursorPool pool = new CursorPool(any -> new Cursor(key, new CountedConsumer(open)));
      Interleavings.Action read =
          () -> {
            try {
              pool.with(key, cursor -> null);
            } catch (IllegalStateException e) {
              assertEquals("The client is closed.", e.getMessage());
            }
          };
      read.run();
      inParallel(read, pool::close);
      assertEquals(0, open.get());
    });
  }

  @Test
  void twoLookupsLoadAViewOnce() {
    Token last = new Token(TOPIC_ID, 0, 0, 0);
    var records = List.of(new ConsumerRecord<>("tides", 0, 0, new byte[1], new byte[1]));
    var served =
        new PartitionReader.Served(
            new Page(records, 1, 1, last),
            new ReadResult(records, 1, 1, last, Optional.empty(), false));
    explore(() -> {
      AtomicInteger loads = new AtomicInteger();
      PartitionTable table =
          new PartitionTable(
              PARTITION,
              read -> {
                loads.incrementAndGet();
                return served;
              },
              Duration.ofDays(1));
      Deadline deadline = Deadline.after(Duration.ofDays(1));
      Interleavings.Action get =
          () -> assertTrue(table.get(new byte[1], List.of(), POINT, deadline).value().isPresent());
      inParallel(get, get);
      assertEquals(1, loads.get());
    });
  }

  private static final class CountedConsumer extends MockConsumer<byte[], byte[]>
      implements Metric {
    private final AtomicInteger open;

    CountedConsumer(AtomicInteger open) {
      super("none");
      this.open = open;
      open.incrementAndGet();
    }

    @Override
    public synchronized void assign(Collection<TopicPartition> partitions) {}

    @Override
    public synchronized Map<MetricName, ? extends Metric> metrics() {
      return Map.of(metricName(), this);
    }

    @Override
    public MetricName metricName() {
      return new MetricName("fetch-total", "", "", Map.of());
    }

    @Override
    public Object metricValue() {
      return 0;
    }

    @Override
    public void close(CloseOptions options) {
      open.decrementAndGet();
    }
  }
}
