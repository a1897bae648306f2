import java.io.Reader;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Measures one cluster that transactions.sh has started. */
final class TransactionBench {
  private static final String TOPIC = "transactions";
  private static final int PARTITIONS = 6;
  private static final int VALUE_BYTES = 100;
  private static final int MANY_PRODUCERS = 8;
  private static final int IDS = 100_000;
  private static final int IDS_PER_CALL = 25;
  private static final int ADMIN_CLIENTS = 8;

  private final boolean isKafka;
  private final String servers;
  private final List<ProcessHandle> brokers;
  private final int seconds;
  private final Properties kafkaFigures = new Properties();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
  private boolean missed;

  private TransactionBench(String[] args) {
    isKafka = args[0].equals("kafka");
    servers = args[1];
    brokers =
        Arrays.stream(args[2].split(","))
            .map(node -> ProcessHandle.of(Long.parseLong(node.split(":")[1])).orElseThrow())
            .toList();
    seconds = Integer.parseInt(args[3]);
  }

  /** Arguments: kafka or tidemark, servers, pids, seconds, Kafka's figures (a file), warm-up. */
  public static void main(String[] args) {
    try {
      TransactionBench bench = new TransactionBench(args);
      bench.run(Path.of(args[4]), Integer.parseInt(args[5]));
      System.exit(bench.missed ? 1 : 0);
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
  }

  private void run(Path figures, int warmUpSeconds) throws Exception {
    if (!isKafka) {
      try (Reader in = Files.newBufferedReader(figures)) {
        kafkaFigures.load(in);
      }
    }
    Admin admin = Admin.create(Map.of("bootstrap.servers", servers));
    for (int i = 0; i < 600 && admin.describeCluster().nodes().get().size() < 3; i++) {
      Thread.sleep(100);
    }
    admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 3))).all().get();
    for (int i = 0; i < MANY_PRODUCERS; i++) {
      Map<String, Object> config =
          Map.of("bootstrap.servers", servers, "transactional.id", "bench-" + i);
      producers.add(
          new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer()));
      producers.get(i).initTransactions();
    }
    load(MANY_PRODUCERS, 1, warmUpSeconds);
    for (int count : List.of(MANY_PRODUCERS, 1)) {
      measure(count, 1);
      measure(count, 1_000);
    }
    if (isKafka) {
      try (Writer out = Files.newBufferedWriter(figures)) {
        kafkaFigures.store(out, null);
      }
    } else {
      measureIds(admin);
    }
  }

  private void measure(int count, int records) throws Exception {
    load(count, records, seconds / 2);
    long cpuNs = cpuNs();
    long startNs = System.nanoTime();
    List<Long> commitsNs = load(count, records, seconds);
    double rate = commitsNs.size() * 1e9 / (System.nanoTime() - startNs);
    double cpuUs = (cpuNs() - cpuNs) / 1e3 / commitsNs.size();
    commitsNs.sort(null);
    double p99Ms = commitsNs.get(commitsNs.size() * 99 / 100) / 1e6;
    String name = "%d producers, %d records: ".formatted(count, records);
    double any = Double.POSITIVE_INFINITY;
    report(name + "transactions/s", rate, records == 1 ? 2 : 1.3, any);
    report(name + "commit p99, ms", p99Ms, 0, records == 1 ? 0.5 : any);
    report(name + "broker CPU, us/transaction", cpuUs, 0, records == 1 ? any : 0.5);
  }

  /** Returns how long each commit took, with the flush of its records. */
  private List<Long> load(int count, int records, int forSeconds) throws Exception {
    long endNs = System.nanoTime() + forSeconds * 1_000_000_000L;
    List<Callable<List<Long>>> loops = new ArrayList<>();
    producers.subList(0, count).forEach(one -> loops.add(() -> loop(one, records, endNs)));
    List<Long> commitsNs = new ArrayList<>();
    for (Future<List<Long>> loop : threads.invokeAll(loops)) {
      commitsNs.addAll(loop.get());
    }
    return commitsNs;
  }

  private static List<Long> loop(KafkaProducer<byte[], byte[]> producer, int records, long endNs) {
    byte[] value = new byte[VALUE_BYTES];
    List<Long> commitsNs = new ArrayList<>();
    while (System.nanoTime() < endNs) {
      producer.beginTransaction();
      for (int i = 0; i < records; i++) {
        int partition = (commitsNs.size() + i) % PARTITIONS;
        producer.send(new ProducerRecord<>(TOPIC, partition, null, value));
      }
      long startNs = System.nanoTime();
      producer.flush(); // otherwise the client can send EndTxn first; see docs/transactions.md
      producer.commitTransaction();
      commitsNs.add(System.nanoTime() - startNs);
    }
    return commitsNs;
  }

  private long cpuNs() {
    return brokers.stream()
        .mapToLong(broker -> broker.info().totalCpuDuration().orElseThrow().toNanos())
        .sum();
  }

  private void report(String name, double value, double minRatio, double maxRatio) {
    if (isKafka) {
      kafkaFigures.setProperty(name, Double.toString(value));
      return;
    }
    double kafka = Double.parseDouble(kafkaFigures.getProperty(name));
    double ratio = value / kafka;
    boolean met = ratio >= minRatio && ratio <= maxRatio;
    missed |= !met;
    String verdict = minRatio == 0 && Double.isInfinite(maxRatio) ? "" : met ? "PASS" : "FAIL";
    System.out.printf(
        Locale.ROOT,
        "%-56s Tidemark %9.2f  Kafka %9.2f  ratio %6.2f  %s%n",
        name,
        value,
        kafka,
        ratio,
        verdict);
  }

  private void measureIds(Admin admin) throws Exception {
    long before = liveHeapBytes();
    AtomicInteger next = new AtomicInteger();
    Callable<Void> register = () -> registerIds(next);
    for (Future<Void> client : threads.invokeAll(Collections.nCopies(ADMIN_CLIENTS, register))) {
      client.get();
    }
    int listed = admin.listTransactions().all().get().size() - MANY_PRODUCERS;
    missed |= listed != IDS;
    System.out.printf(
        Locale.ROOT,
        "%d transactional ids take %.1f MB of heap, all brokers together  %s%n",
        listed,
        (liveHeapBytes() - before) / 1e6,
        listed == IDS ? "PASS" : "FAIL");
  }

  /** An admin client sends one InitProducerId per id, and one at a time to each broker. */
  private Void registerIds(AtomicInteger next) throws Exception {
    // The client backs off between these requests, although none is a retry.
    Map<String, Object> config =
        Map.of("bootstrap.servers", servers, "retry.backoff.ms", 0, "retry.backoff.max.ms", 0);
    try (Admin admin = Admin.create(config)) {
      for (int first; (first = next.getAndAdd(IDS_PER_CALL)) < IDS; ) {
        List<String> ids =
            IntStream.range(first, first + IDS_PER_CALL).mapToObj(i -> "application-" + i).toList();
        admin.fenceProducers(ids).all().get();
      }
    }
    return null;
  }

  private long liveHeapBytes() throws Exception {
    long bytes = 0;
    for (ProcessHandle broker : brokers) {
      Path jcmd = Path.of(broker.info().command().orElseThrow()).resolveSibling("jcmd");
      Process histogram =
          new ProcessBuilder(jcmd.toString(), "" + broker.pid(), "GC.class_histogram").start();
      String[] words =
          new String(histogram.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
              .strip()
              .split("\\s+");
      bytes += Long.parseLong(words[words.length - 1]);
    }
    return bytes;
  }
}
