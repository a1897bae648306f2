package dev.tidemark.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

@Tidemark(brokers = 3, topics = "orders", http = true)
class HttpIT {
  private final HttpClient client =
      HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NORMAL).build();

  private HttpResponse<String> send(String method, String base, String query, String body)
      throws Exception {
    URI uri = URI.create(base + "/v1/topics/orders/partitions/0/records" + query);
    return client.send(
        HttpRequest.newBuilder(uri)
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void aTokenRevealsALostWriteAndUrlsSurviveARestart(TidemarkCluster cluster) throws Exception {
    int leader = cluster.state("orders", 0).leader();
    String url = cluster.httpUrl(leader);
    int follower = leader % 3 + 1;
    List<Integer> followers = List.of(follower, follower % 3 + 1);
    followers.forEach(cluster::hold);
    String token =
        send("POST", cluster.httpUrl(follower), "?acks=1", "lost")
            .body()
            .replaceAll("(?s).*\"token\":\"([^\"]+).*", "$1");
    cluster.kill(leader);
    cluster.await("orders", 0, state -> state.leader() > 0 && state.leader() != leader);
    followers.forEach(cluster::release);
    cluster.start(leader);

    assertThat(send("POST", url, "", "kept").statusCode()).isEqualTo(200);
    HttpResponse<String> read = send("GET", url, "?token=" + token, "");
    assertThat(read.statusCode()).isEqualTo(409);
    assertThat(read.body()).contains("POSITION_LOST", "\"final\":true", "currentToken");
  }

  @Test
  void theEngineContainsTheDashboardsChartLibrary(TidemarkCluster cluster) throws Exception {
    try (InputStream in =
        URI.create(cluster.httpUrl(1) + "/dashboard/uPlot.min.css").toURL().openStream()) {
      assertThat(in).asString(UTF_8).contains(".uplot");
    }
  }
}
