package dev.tidemark.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.cli.LocalNodes;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;

/** Three secured brokers with the console's forms on, used through broker 1 as admin or alice. */
record ConsoleCluster(LocalNodes nodes, Path directory) {
  static ConsoleCluster start(Path directory, Map<String, String> configs) throws IOException {
    LocalNodes nodes = new LocalNodes(directory, 1).secured();
    for (int id = 1; id <= 3; id++) {
      nodes.config(id).put("tidemark.http.listener", "127.0.0.1:0");
      nodes.config(id).put("tidemark.http.console.changes.enable", "true");
      nodes.config(id).putAll(configs);
    }
    nodes.start(1, 2, 3);
    return new ConsoleCluster(nodes, directory);
  }

  String origin() {
    return "http://127.0.0.1:" + nodes.node(1).httpPort();
  }

  private String password(String user) throws IOException {
    return Files.readString(directory.resolve("security/" + user + ".password")).strip();
  }

  /** Sends a request as the console's pages do. */
  HttpResponse<String> send(String method, String user, String url, String json) throws Exception {
    String login =
        Base64.getEncoder().encodeToString((user + ":" + password(user)).getBytes(UTF_8));
    return Http.send(
        method,
        url,
        json.getBytes(UTF_8),
        "Authorization",
        "Basic " + login,
        "Content-Type",
        "application/json",
        "Tidemark-Console",
        "true");
  }

  HttpResponse<String> api(String method, String user, String path, String json) throws Exception {
    return send(method, user, origin() + "/dashboard/api/" + path, json);
  }

  /** Runs one part of a browser script. */
  void browse(String script, String user, String part) throws Exception {
    Browser.require();
    Browser.run(script, origin() + "/dashboard/", user, password(user), part);
  }
}
