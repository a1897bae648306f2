package dev.tidemark.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Http;
import java.net.ConnectException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A real Prometheus with the shipped config and rules, scraping every second. */
final class Prometheus implements AutoCloseable {
  static final Path DEPLOY = Path.of("../deploy").toAbsolutePath();

  private final String address = "127.0.0.1:" + FreePorts.take(1).get(0);
  private final Process process;

  Prometheus(List<String> targets) throws Exception {
    Path directory = Installation.get().newDirectory("prometheus");
    Files.copy(DEPLOY.resolve("rules.yml"), directory.resolve("rules.yml"));
    Files.writeString(
        directory.resolve("prometheus.yml"),
        Files.readString(DEPLOY.resolve("prometheus.yml"))
            .replace("15s", "1s")
            .replaceAll(
                "targets: .*", "targets: " + new ObjectMapper().writeValueAsString(targets)));
    process =
        new ProcessBuilder(
                "prometheus",
                "--config.file=prometheus.yml",
                "--storage.tsdb.path=data",
                "--web.listen-address=" + address)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile())
            .start();
  }

  /** Waits until a query returns a sample. */
  void await(String query) throws Exception {
    Await.until(
        query,
        () -> {
          try {
            var response =
                Http.get(
                    "http://" + address + "/api/v1/query?query=" + URLEncoder.encode(query, UTF_8));
            assertThat(response.statusCode()).as(response.body()).isIn(200, 503);
            return response.statusCode() == 200
                && !Http.json(response).at("/data/result").isEmpty();
          } catch (ConnectException e) {
            return false; // still starting
          }
        });
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
