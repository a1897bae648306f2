import static java.lang.Integer.parseInt;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.TopicPartition;

/**
 * A load generator that costs far less CPU than the brokers: it builds each Produce request once
 * and sends it with acks=all. It reads commands from standard input and prints a JSON line for
 * each. BROKER is HOST:PORT; LEADERS has one for each partition, separated by commas.
 *
 * <pre>
 * produce LEADERS TOPIC RECORDS_PER_BATCH VALUE_BYTES CODEC IN_FLIGHT SECONDS MAX_RECORDS
 * read LEADERS TOPIC                      all partitions at once, from their beginning
 * pace LEADERS TOPIC RECORDS_PER_SECOND   starts a small writer; "stop" prints its latencies
 * create BROKER TOPIC PARTITIONS REPLICAS
 * delete BROKER TOPIC
 * leaders BROKER TOPIC
 * brokers BROKER
 * controller BROKER
 * in-sync BROKER PREFIX REPLICAS          counts the partitions whose ISR has that size
 * select BROKER PREFIX LEADER_ID          chooses that broker's partitions, or all for -1
 * write-selected BROKER                   one record to each; those that fail stay selected
 * </pre>
 */
public final class Load {
  private PacedWriter paced;
  private Set<TopicPartition> selected = Set.of();

  private Load() {}

  public static void main(String[] args) throws IOException {
    Load load = new Load();
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      try {
        System.out.println(load.run(line.trim().split(" ")));
      } catch (IOException | InterruptedException | ExecutionException | RuntimeException e) {
        System.out.println("{\"error\":\"" + e.toString().replaceAll("[\"\\\\\\p{Cntrl}]", " ") + "\"}");
      }
    }
    Runtime.getRuntime().halt(0);
  }

  private String run(String[] words) throws IOException, InterruptedException, ExecutionException {
    if (words[0].equals("stop")) {
      return paced.stop();
    }
    List<String> leaders = List.of(words[1].split(","));
    Topics topics = new Topics(words[1]);
    switch (words[0]) {
      case "produce" -> {
        Batch batch = Batch.of(parseInt(words[3]), parseInt(words[4]), words[5]);
        long startNs = System.nanoTime();
        long records =
            new Streams(words[2], leaders)
                .produce(
                    batch, parseInt(words[6]), Double.parseDouble(words[7]), Long.parseLong(words[8]));
        return "{\"records\":" + records + ",\"seconds\":" + (System.nanoTime() - startNs) / 1e9 + "}";
      }
      case "read" -> {
        return count(new Streams(words[2], leaders).readAll());
      }
      case "pace" -> paced = new PacedWriter(leaders.get(0), words[2], parseInt(words[3]));
      case "create" -> topics.create(words[2], parseInt(words[3]), parseInt(words[4]));
      case "delete" -> topics.delete(words[2]);
      case "leaders" -> {
        return topics.leaders(words[2]).stream()
            .map(address -> '"' + address + '"')
            .collect(joining(",", "{\"leaders\":[", "]}"));
      }
      case "brokers" -> {
        return count(topics.brokerCount());
      }
      case "controller" -> {
        return "{\"id\":" + topics.activeController() + "}";
      }
      case "in-sync" -> {
        int replicas = parseInt(words[3]);
        return count(
            topics.partitions(words[2]).values().stream()
                .filter(state -> state.inSync() == replicas && !state.address().isEmpty())
                .count());
      }
      case "select" -> {
        int leaderId = parseInt(words[3]);
        var states = topics.partitions(words[2]);
        states.values().removeIf(state -> leaderId >= 0 && state.leaderId() != leaderId);
        selected = states.keySet();
        return count(selected.size());
      }
      case "write-selected" -> {
        selected = topics.writeOnce(selected);
        return count(selected.size());
      }
      default -> throw new IllegalArgumentException("unknown command " + words[0]);
    }
    return "{}";
  }

  private static String count(long count) {
    return "{\"count\":" + count + "}";
  }
}
