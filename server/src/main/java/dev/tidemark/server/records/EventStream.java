package dev.tidemark.server.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.Router;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A partition as server-sent events. Each event is the response of one read, and its id is the
 * offset at which a client resumes, with the token that identifies the log that it has read.
 */
final class EventStream implements HttpReply.Parts {
  /** The longest silence, well below the idle timeout of common proxies. */
  private static final int HEARTBEAT_MS = 15_000;

  private static final Pattern ID = Pattern.compile("([0-9]{1,18})(?:\\.(.+))?");

  private final HttpCall call;
  private final IntFunction<RecordPoll> newPoll;
  private final Deadline end;

  /** Null after a failure. */
  private volatile @Nullable ReadRequest next;

  /** {@code newPoll} takes the longest wait in milliseconds. */
  EventStream(HttpCall call, IntFunction<RecordPoll> newPoll, int durationMs) {
    this.call = call;
    this.newPoll = newPoll;
    this.end = Deadline.afterMs(durationMs);
  }

  /**
   * The first read decides the status. Its event is sent even without records, so that a client
   * that starts at {@code latest} has an id.
   */
  CompletableFuture<HttpReply> open(ReadRequest request) {
    return newPoll
        .apply(0)
        .start(resumed(request))
        .thenApply(page ->
            new HttpReply(
                HttpResponseStatus.OK,
                "text/event-stream",
                event(page),
                Map.of("X-Accel-Buffering", "no"),
                this));
  }

  private ReadRequest resumed(ReadRequest request) {
    String id = call.header("Last-Event-ID");
    if (id.isEmpty()) {
      return request;
    }
    Matcher parts = ID.matcher(id);
    if (!parts.matches()) {
      throw HttpException.invalid(
          "Last-Event-ID does not start with an offset. Send the id of the last event, or omit the header.");
    }
    String token = parts.group(2);
    return request.from(Long.parseLong(parts.group(1)), token == null ? null : Tokens.parse(token));
  }

  @Override
  public CompletableFuture<byte[]> next() {
    ReadRequest request = next;
    int waitMs = Math.min(HEARTBEAT_MS, end.remainingMs());
    if (request == null || waitMs == 0 || call.isAbandoned()) {
      return CompletableFuture.completedFuture(new byte[0]);
    }
    return newPoll
        .apply(waitMs)
        .resume(request)
        .thenApply(page -> {
          call.reserve(page.reply().body().length);
          return event(page);
        })
        .exceptionally(this::onFailure);
  }

  private byte[] onFailure(Throwable failure) {
    HttpException error = Router.toError(call, failure);
    if (error.status() == HttpResponseStatus.TOO_MANY_REQUESTS.code()) {
      return ": throttled\n\n".getBytes(UTF_8);
    }
    next = null;
    return frame("event: failure", error.reply());
  }

  private byte[] event(RecordPage page) {
    next = page.next();
    String token = Tokens.text(page.next().reached());
    return frame(
        "id: " + page.next().read().offset() + (token == null ? "" : "." + token), page.reply());
  }

  /** A JSON reply is one line with its line break, so a record's content cannot start a field. */
  private static byte[] frame(String field, HttpReply json) {
    byte[] head = (field + "\ndata: ").getBytes(UTF_8);
    return ByteBuffer.allocate(head.length + json.body().length + 1)
        .put(head)
        .put(json.body())
        .put((byte) '\n')
        .array();
  }
}
