package dev.tidemark.cli.dev;

import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.Parameters;
import dev.tidemark.server.node.BrokerProcess;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;

/**
 * Relays a dashboard request to the HTTP API of a broker in this process. The page cannot call that
 * broker directly, because of the Origin check.
 */
final class RecordRelay {
  private static final HttpClient CLIENT = HttpClient.newHttpClient();

  private RecordRelay() {}

  /**
   * Sends the request, and completes with the broker's response wrapped as {@code {"status",
   * "body"}}, so that a dashboard tour can show a redirect or an error.
   */
  static CompletableFuture<HttpReply> send(
      String method, BrokerProcess broker, Parameters parameters, HttpCall call) {
    TopicPartition partition = parameters.partition();
    String query = parameters.text("query", "");
    if (!query.matches("[\\w=&-]*")) {
      throw HttpException.invalid(
          "The relayed query may contain only letters, digits and _ - = &.");
    }
    URI uri =
        URI.create(
            "http://127.0.0.1:"
                + broker.httpPort()
                + "/v1/topics/"
                + partition.topic()
                + "/partitions/"
                + partition.partition()
                + "/records?"
                + query);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri)
            .header("Content-Type", HttpReply.JSON)
            .method(method, HttpRequest.BodyPublishers.ofByteArray(call.body()));
    if (!call.header("Authorization").isEmpty()) {
      request.header("Authorization", call.header("Authorization"));
    }
    return CLIENT
        .sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
        .handle((response, failure) -> {
          if (failure != null) {
            throw DevActions.rejected("The broker went down before it responded.");
          }
          return HttpReply.json(
              HttpResponseStatus.OK,
              json -> {
                json.writeNumberField("status", response.statusCode());
                json.writeFieldName("body");
                json.writeRawValue(response.body());
              });
        });
  }
}
