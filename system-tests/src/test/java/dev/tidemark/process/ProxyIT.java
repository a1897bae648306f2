package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.LocalNodes;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Http;
import dev.tidemark.testing.Needed;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A secured cluster behind the nginx site of docs/secure/proxy.md. */
@Tag("slow")
@Tag("console")
class ProxyIT {
  @TempDir Path directory;

  @Test
  void theConsoleAndTheApiWorkUnderAPathPrefix() throws Exception {
    Browser.require();
    Needed.program("nginx");
    int port = FreePorts.take(1).get(0);
    String url = "https://log.example.com:" + port + "/tidemark";
    try (LocalNodes nodes = new LocalNodes(directory, 3).secured()) {
      for (int id = 1; id <= 3; id++) {
        nodes
            .config(id)
            .putAll(
                Map.of(
                    "tidemark.http.listener",
                    "127.0.0.1:0",
                    "tidemark.http.ssl.enable",
                    "true",
                    "listener.name.http.ssl.client.auth",
                    "requested",
                    "tidemark.http.public.url",
                    url));
      }
      nodes.start(1, 2, 3);
      nodes.run("topic create orders -p 3 -r 1").requireSuccess();
      Process nginx = startNginx(nodes, port);
      try {
        Await.until("nginx", () -> Files.exists(directory.resolve("nginx.pid")));
        Browser.run(
            "proxy.cjs",
            url,
            "admin",
            Files.readString(directory.resolve("security/admin.password")).strip());
      } finally {
        nginx.destroyForcibly().waitFor();
      }
    }
  }

  private Process startNginx(LocalNodes nodes, int port) throws IOException {
    String site =
        new DocumentedCommands("secure/proxy.md", directory)
            .blocks("nginx")
            .get(0)
            .replace("443", "127.0.0.1:" + port)
            .replace("brokers.example.com", "localhost")
            .replaceAll("/etc/nginx/[a-z.]+", nodes.config(1).get("ssl.keystore.location"));
    for (int id = 1; id <= 3; id++) {
      site = site.replace("host" + id + ":9404", "127.0.0.1:" + nodes.node(id).httpPort());
    }
    String temporary =
        Stream.of("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
            .map(one -> one + "_temp_path .;")
            .collect(Collectors.joining());
    Files.writeString(
        directory.resolve("nginx.conf"),
        "daemon off; master_process off; pid nginx.pid; events {} http { access_log off; %s %s }"
            .formatted(temporary, site));
    return new ProcessBuilder(
            "nginx", "-p", directory.toString(), "-c", "nginx.conf", "-e", "stderr")
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  @Test
  void otherSitesStayOutAndAnEventSourceIsToldToRetry() throws Exception {
    try (LocalNodes nodes = new LocalNodes(directory, 1)) {
      nodes
          .config(1)
          .putAll(
              Map.of(
                  "tidemark.http.listener",
                  "127.0.0.1:0",
                  "tidemark.http.public.url",
                  "https://log.example.com:443/tidemark/"));
      nodes.start(1, 2);
      nodes.run("topic create orders -r 1").requireSuccess();
      String base = "http://127.0.0.1:" + nodes.node(1).httpPort() + "/tidemark/v1/topics";
      assertThat(
              Http.send("GET", base, new byte[0], "Origin", "https://log.example.com").statusCode())
          .isEqualTo(200);
      assertThat(
              Http.send("GET", base, new byte[0], "Origin", "https://other.example.com")
                  .statusCode())
          .isEqualTo(403);

      nodes.run("topic reassign orders -p 0 --replicas 2 --wait").requireSuccess();
      nodes.stop(2);
      String events = base + "/orders/partitions/0/events?timeout-ms=100";
      Await.until("an offline partition", () -> Http.get(events).statusCode() == 503);
      HttpResponse<String> stream =
          Http.send("GET", events, new byte[0], "Accept", "text/event-stream");
      assertThat(stream.statusCode()).isEqualTo(200);
      assertThat(stream.body())
          .startsWith("retry: 1000\nevent: failure\ndata: {")
          .endsWith("}\n\n");
    }
  }

  @Test
  void aWriteByKeyIsForwardedToTheLeaderOnce() throws Exception {
    try (LocalNodes nodes = new LocalNodes(directory, 1)) {
      for (int id = 1; id <= 2; id++) {
        nodes.config(id).put("tidemark.http.listener", "127.0.0.1:0");
        nodes.config(id).put("tidemark.http.public.url", "https://log.example.com");
      }
      nodes.start(1, 2);
      nodes.run("topic create orders -r 1").requireSuccess();
      nodes.run("produce orders", "first\n").requireSuccess();
      for (int id = 1; id <= 2; id++) {
        String topic = "http://127.0.0.1:" + nodes.node(id).httpPort() + "/v1/topics/orders";
        for (String route : new String[] {"/partitions/0/records", "/records?key=a", "/records"}) {
          HttpResponse<String> response = Http.send("POST", topic + route, new byte[] {'v'});
          assertThat(response.previousResponse()).as(route).isEmpty();
          assertThat(response.statusCode()).as(route + response.body()).isEqualTo(200);
        }
      }
      assertThat(nodes.run("consume orders --from-beginning -e").out()).hasLineCount(7);
    }
  }
}
