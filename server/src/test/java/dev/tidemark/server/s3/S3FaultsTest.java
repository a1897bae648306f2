package dev.tidemark.server.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.ObjectStore;
import dev.tidemark.env.ObjectStore.Content;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A store that fails, hangs or is none at all. */
@Tag("slow")
@Tag("backups")
class S3FaultsTest {
  private static final Content SMALL = Content.of("abc".getBytes(UTF_8));
  private static final Duration LONG = Duration.ofMinutes(1);

  private MockServer server;

  @BeforeEach
  void start() throws IOException {
    server = new MockServer();
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private ObjectStore open(Duration timeout, String encryption, String kmsKey)
      throws S3SetupException {
    return S3ObjectStore.open(
        S3Location.parse("s3://bucket/main"),
        new S3Config(
            S3Caller.COMMAND,
            server.uri(),
            "eu-west-1",
            S3Config.Credentials.ENV,
            null,
            encryption,
            kmsKey,
            null,
            timeout),
        Map.of("AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "secret"));
  }

  private ObjectStore open(Duration timeout) throws S3SetupException {
    return open(timeout, null, null);
  }

  @Test
  void anUploadIsRepeatedThroughOverloadAndUsesNoRecentExtension() throws Exception {
    server.handler =
        exchange -> {
          if (server.requests.size() < 3) {
            MockServer.fail(exchange, 503, "SlowDown");
          } else {
            MockServer.respond(exchange, 200, "");
          }
        };
    try (ObjectStore store = open(LONG)) {
      store.put("key", SMALL);
      assertThat(store.requestCounts()).containsEntry("PUT", 3L).containsEntry("GET", 0L);
    }
    assertThat(server.requests.get(2).getFirst("Content-MD5"))
        .isEqualTo("kAFQmDzST7DWlj99KOF/cg==");
    assertThat(server.requests.get(2).getFirst("Authorization")).contains("content-md5;");
    assertThat(server.requests.get(2).getFirst("X-Amz-Content-Sha256"))
        .isEqualTo("UNSIGNED-PAYLOAD");
    assertThat(server.requests.get(2).keySet())
        .noneMatch(name -> name.matches("(?i).*(checksum|trailer|-encoding|expect).*"));
  }

  @Test
  void aHangEndsEveryKindOfRequest() throws Exception {
    server.handler = MockServer.HANG;
    try (ObjectStore store = open(Duration.ZERO)) {
      // More than the sockets' buffers take, so that the write itself blocks.
      assertThatThrownBy(() -> store.put("key", Content.of(new byte[32 << 20])))
          .hasMessageContainingAll("cannot put s3://bucket/main/key at " + server.uri(), "silent");
      assertThatThrownBy(() -> store.get("key", 0, 1)).hasMessageContaining("timed out");
      assertThatThrownBy(() -> store.list("", entry -> true)).hasMessageContaining("timed out");
      assertThatThrownBy(() -> store.delete("key")).hasMessageContaining("timed out");
    }
  }

  @Test
  void aDownloadContinuesAfterABrokenAndAfterASilentConnection() throws Exception {
    server.handler =
        exchange -> {
          String range = exchange.getRequestHeaders().getFirst("Range");
          String rest = "abcdef".substring(Integer.parseInt(range.replaceAll("bytes=|-.*", "")));
          exchange.getResponseHeaders().add("ETag", "\"1\"");
          exchange.sendResponseHeaders(206, rest.length());
          exchange.getResponseBody().write(rest.getBytes(UTF_8), 0, 2);
          exchange.getResponseBody().flush();
          if (rest.length() == 4) {
            MockServer.HANG.handle(exchange);
          }
        };
    try (ObjectStore store = open(Duration.ofSeconds(6));
        InputStream in = store.get("key", 0, 6)) {
      assertThat(in.readAllBytes()).asString(UTF_8).isEqualTo("abcdef");
    }
    assertThat(server.requests.get(2).getFirst("If-Match")).isEqualTo("\"1\"");
  }

  @Test
  void onlyAMissingKeyCountsAsAMissingObject() throws Exception {
    try (ObjectStore store = open(LONG)) {
      server.handler = exchange -> MockServer.fail(exchange, 404, "NoSuchKey");
      assertThat(store.get("key", 0, 1)).isNull();
      server.handler = exchange -> MockServer.respond(exchange, 404, "a proxy has no route");
      assertThatThrownBy(() -> store.get("key", 0, 1)).hasMessageContaining("HTTP status 404");
    }
  }

  @Test
  void anotherKindOfServerDoesNotPassForAnEmptyBucket() throws Exception {
    try (ObjectStore store = open(LONG)) {
      for (String page : new String[] {"<html></html>", "welcome", ""}) {
        server.handler = exchange -> MockServer.respond(exchange, 200, page);
        assertThatThrownBy(() -> store.list("", entry -> true))
            .isInstanceOf(IOException.class)
            .hasMessageContaining("cannot list s3://bucket/main/");
      }
    }
  }

  @Test
  void theBucketsRegionIsNamed() throws Exception {
    server.handler =
        exchange -> {
          exchange.getResponseHeaders().add("x-amz-bucket-region", "us-west-2");
          MockServer.fail(exchange, 301, "PermanentRedirect");
        };
    try (ObjectStore store = open(LONG)) {
      assertThatThrownBy(() -> store.list("", entry -> true))
          .hasMessageContaining("--s3-region eu-west-1, but in us-west-2");
    }
  }

  @Test
  void encryptionIsRequestedAndMustBeConfirmed() throws Exception {
    try (ObjectStore store = open(LONG, "aws:kms", "alias/backups")) {
      assertThatThrownBy(() -> store.put("key", SMALL))
          .hasMessageContaining("ignores --s3-encryption aws:kms");
      server.handler =
          exchange -> {
            exchange.getResponseHeaders().add("x-amz-server-side-encryption", "aws:kms");
            MockServer.respond(exchange, 200, "");
          };
      store.put("key", SMALL);
    }
    assertThat(server.requests.get(0).getFirst("x-amz-server-side-encryption-aws-kms-key-id"))
        .isEqualTo("alias/backups");
  }
}
