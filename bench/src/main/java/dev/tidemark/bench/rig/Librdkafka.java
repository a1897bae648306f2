package dev.tidemark.bench.rig;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.bench.load.Applications;
import dev.tidemark.bench.load.Tasks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs {@code applications.py} with a Python that has the module {@code confluent_kafka}. */
public final class Librdkafka implements Applications {
  private static final Pattern EVENT =
      Pattern.compile("^(acknowledged|consumed|failed) (\\d+) (\\d+)\\n", Pattern.MULTILINE);

  private final String version;
  private final int clients;
  private final Path output;
  private final Process process;

  public Librdkafka(Rig rig, String python, Cluster cluster, String topic, List<String> groups)
      throws IOException, InterruptedException {
    this.version = versionOf(rig, python);
    this.clients = groups.size();
    Path directory = rig.newDirectory("librdkafka");
    this.output = directory.resolve("events");
    List<String> command =
        new ArrayList<>(List.of(python, Rig.extract("applications.py", directory).toString()));
    command.addAll(List.of(cluster.bootstrapServers(), topic, String.valueOf(PAUSE_MS / 1e3)));
    command.addAll(groups);
    this.process = rig.start(command, output);
  }

  /** Throws if that Python or the module is missing. */
  public static String versionOf(Rig rig, String python) throws IOException, InterruptedException {
    return rig.run(python, "-c", "import confluent_kafka; print(confluent_kafka.libversion()[0])");
  }

  @Override
  public String library() {
    return "librdkafka " + version;
  }

  @Override
  public void sendTo(String topic) throws IOException {
    process.getOutputStream().write((topic + "\n").getBytes(UTF_8));
    process.getOutputStream().flush();
  }

  @Override
  public Events events() throws IOException {
    List<List<Long>> acknowledged = emptyLists();
    List<List<Long>> consumed = emptyLists();
    int failed = 0;
    for (Matcher line = EVENT.matcher(Files.readString(output)); line.find(); ) {
      if (line.group(1).equals("failed")) {
        failed++;
      } else {
        (line.group(1).equals("consumed") ? consumed : acknowledged)
            .get(Integer.parseInt(line.group(2)))
            .add(Long.parseLong(line.group(3)));
      }
    }
    return new Events(acknowledged, consumed, failed);
  }

  private List<List<Long>> emptyLists() {
    return Stream.<List<Long>>generate(ArrayList::new).limit(clients).toList();
  }

  @Override
  public void stop() throws IOException, InterruptedException {
    process.getOutputStream().close();
    if (!process.waitFor(Tasks.TIMEOUT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
      throw new IOException("The clients of " + library() + " did not finish");
    }
  }
}
