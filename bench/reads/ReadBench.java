import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.client.Consistency;
import dev.tidemark.client.ReadResult;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Measures the cluster that reads.sh has started. The variants of a comparison alternate, so that
 * noise from the machine reaches them alike.
 */
final class ReadBench {
  /** Gets the writes. */
  private static final TopicPartition BUSY = new TopicPartition("busy", 0);

  /** Holds one record, so that every read returns the same. */
  private static final TopicPartition IDLE = new TopicPartition("idle", 0);

  private static final String VALUE = "x".repeat(100);
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int READERS = 4;
  private static final long SLICE_NS = 100_000_000;
  private static final double MAX_P99_RATIO = 2;
  private static final double MIN_RATE_RATIO = 0.9;

  private final ExecutorService threads = Executors.newFixedThreadPool(READERS);
  private final List<Comparison> comparisons = new ArrayList<>();

  /** Returns whether the broker that was asked served the read itself. */
  private interface Operation extends Callable<Boolean> {}

  /** Measures for so many seconds, and returns a line that starts with its verdict, if any. */
  private interface Comparison {
    String run(int seconds) throws Exception;
  }

  /** Arguments: the servers, seconds per measurement, the HTTP ports of brokers 1 and 2. */
  public static void main(String[] args) {
    try {
      createTopics(args[0]);
      ReadBench bench = new ReadBench();
      bench.addHttp(Integer.parseInt(args[2]), Integer.parseInt(args[3]));
      bench.addLibrary(args[0]);
      System.exit(bench.run(Integer.parseInt(args[1])) ? 0 : 1);
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
  }

  private static void createTopics(String servers) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers));
        TidemarkClient client = TidemarkClient.connect(servers)) {
      for (int tries = 0; admin.describeCluster().nodes().get().size() < 3; tries++) {
        if (tries == 600) {
          throw new IllegalStateException("Timed out after 60 s waiting for three brokers");
        }
        Thread.sleep(100);
      }
      for (String topic : List.of(BUSY.topic(), IDLE.topic())) {
        admin.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(1, 2, 3))))).all().get();
        client.write(new ProducerRecord<>(topic, VALUE.getBytes()));
      }
    }
  }

  private boolean run(int seconds) throws Exception {
    boolean met = true;
    for (Comparison comparison : comparisons) {
      comparison.run(seconds); // warms up
      String line = comparison.run(seconds);
      System.out.println(line);
      met &= !line.startsWith("FAIL");
    }
    return met;
  }

  private void addHttp(int leaderPort, int followerPort) {
    RecordsConnection leader = new RecordsConnection(leaderPort, BUSY.topic());
    RecordsConnection follower = new RecordsConnection(followerPort, BUSY.topic());
    comparisons.add(
        seconds ->
            latencies(
                "HTTP",
                seconds,
                () -> writeAndRead(leader, leader),
                () -> writeAndRead(leader, follower)));
    List<Operation> eventual = readers(leaderPort, "eventual");
    List<Operation> byLease = readers(leaderPort, "linearizable");
    comparisons.add(seconds -> rates("HTTP, by lease", true, seconds, eventual, byLease));
    List<Operation> atFollower = readers(followerPort, "eventual");
    List<Operation> freshAtFollower = readers(followerPort, "linearizable");
    comparisons.add(
        seconds -> rates("HTTP, at a follower", false, 1, atFollower, freshAtFollower));
    List<Operation> byRound = readers(leaderPort, "linearizable&confirm=round");
    comparisons.add(seconds -> rates("HTTP, by round", false, 1, eventual, byRound));
  }

  private static boolean writeAndRead(RecordsConnection leader, RecordsConnection replica)
      throws IOException {
    JsonNode written = JSON.readTree(leader.call("POST", "acks=all", VALUE));
    String query = "offset=" + written.get("offset") + "&token=" + written.get("token").asText();
    String response = replica.call("GET", query, "");
    requireRecord((response != null ? response : leader.call("GET", query, "")).contains(VALUE));
    return response != null;
  }

  private static List<Operation> readers(int port, String level) {
    List<Operation> readers = new ArrayList<>();
    for (int i = 0; i < READERS; i++) {
      RecordsConnection connection = new RecordsConnection(port, IDLE.topic());
      readers.add(
          () -> {
            String response = connection.call("GET", "consistency=" + level, "");
            return response != null && requireRecord(response.contains(VALUE));
          });
    }
    return readers;
  }

  private void addLibrary(String servers) {
    TidemarkClient leader = TidemarkClient.connect(servers);
    TidemarkClient follower =
        TidemarkClient.connect(Map.of("bootstrap.servers", servers, "client.rack", "r2"));
    comparisons.add(
        seconds ->
            latencies(
                "library", seconds, () -> writeAndRead(leader), () -> writeAndRead(follower)));
    List<Operation> eventual = readers(leader, Consistency.eventual());
    List<Operation> byLease = readers(leader, Consistency.linearizable());
    comparisons.add(seconds -> rates("library, by lease", true, seconds, eventual, byLease));
  }

  private static boolean writeAndRead(TidemarkClient client) {
    Token token = client.write(new ProducerRecord<>(BUSY.topic(), VALUE.getBytes()));
    return served(client.read(BUSY, token.offset(), Consistency.session(token)));
  }

  private static List<Operation> readers(TidemarkClient client, Consistency level) {
    return Collections.nCopies(READERS, () -> served(client.read(IDLE, 0, level)));
  }

  private static boolean served(ReadResult result) {
    return requireRecord(result.records().size() == 1) && !result.redirected();
  }

  private static boolean requireRecord(boolean found) {
    if (!found) {
      throw new IllegalStateException("A read did not return its record");
    }
    return true;
  }

  private static String latencies(String api, int seconds, Operation leader, Operation follower)
      throws Exception {
    List<Long> leaderNs = new ArrayList<>();
    List<Long> followerNs = new ArrayList<>();
    int redirects = 0;
    for (long endNs = System.nanoTime() + seconds * 1_000_000_000L; System.nanoTime() < endNs; ) {
      long startNs = System.nanoTime();
      leader.call();
      long middleNs = System.nanoTime();
      redirects += follower.call() ? 0 : 1;
      followerNs.add(System.nanoTime() - middleNs);
      leaderNs.add(middleNs - startNs);
    }
    double ratio = percentileMs(followerNs, 99) / percentileMs(leaderNs, 99);
    return "%s %s, write and session read: p99 %.2f ms at a follower, %.2f ms at the leader, ratio %.2f (p50 %.2f and %.2f ms; %d pairs, %d redirected)"
        .formatted(
            ratio <= MAX_P99_RATIO ? "PASS" : "FAIL",
            api,
            percentileMs(followerNs, 99),
            percentileMs(leaderNs, 99),
            ratio,
            percentileMs(followerNs, 50),
            percentileMs(leaderNs, 50),
            leaderNs.size(),
            redirects);
  }

  private static double percentileMs(List<Long> latenciesNs, int percent) {
    Collections.sort(latenciesNs);
    return latenciesNs.get(latenciesNs.size() * percent / 100) / 1e6;
  }

  private String rates(
      String name, boolean hasTarget, int seconds, List<Operation> eventual, List<Operation> fresh)
      throws Exception {
    int slices = (int) (seconds * 1_000_000_000L / SLICE_NS / 2);
    double eventualRate = 0;
    double freshRate = 0;
    for (int i = 0; i < slices; i++) {
      eventualRate += readsPerSecond(eventual) / slices;
      freshRate += readsPerSecond(fresh) / slices;
    }
    double ratio = freshRate / eventualRate;
    String verdict = ratio >= MIN_RATE_RATIO ? "PASS" : "FAIL";
    return "%-4s %s: %.0f linearizable and %.0f eventual reads/s, ratio %.3f"
        .formatted(hasTarget ? verdict : "", name, freshRate, eventualRate, ratio);
  }

  private double readsPerSecond(List<Operation> readers) throws Exception {
    long startNs = System.nanoTime();
    List<Future<Long>> counts = new ArrayList<>();
    for (Operation reader : readers) {
      counts.add(threads.submit(() -> countUntil(startNs + SLICE_NS, reader)));
    }
    long reads = 0;
    for (Future<Long> count : counts) {
      reads += count.get();
    }
    return reads * 1e9 / (System.nanoTime() - startNs);
  }

  private static long countUntil(long endNs, Operation reader) throws Exception {
    long reads = 0;
    while (System.nanoTime() < endNs) {
      reads += reader.call() ? 1 : 0;
    }
    return reads;
  }
}
