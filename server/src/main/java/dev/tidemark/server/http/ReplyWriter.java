package dev.tidemark.server.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Writes a response piece by piece, so that a slow reader holds little of the broker's direct
 * memory.
 */
final class ReplyWriter {
  private static final int PIECE_BYTES = 32 << 10;
  private static final DateTimeFormatter HTTP_DATE =
      DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private ReplyWriter() {}

  /**
   * Writes the response, and runs {@code onSent} once the socket has accepted its body. Closes the
   * channel on a failure.
   */
  static void write(
      Channel channel,
      HttpReply reply,
      @Nullable HttpCall call,
      boolean keepAlive,
      Runnable onSent) {
    boolean headOnly = call != null && call.isHead();
    HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, reply.status());
    head.headers()
        .add("Content-Type", reply.contentType())
        .add("Date", HTTP_DATE.format(Instant.now()))
        .add("Cache-Control", "no-store")
        .add("X-Content-Type-Options", "nosniff")
        .add("Connection", keepAlive ? "keep-alive" : "close");
    if (reply.rest() == null) {
      head.headers().addInt("Content-Length", reply.body().length);
    } else if (call != null && call.acceptsChunks() && !headOnly) {
      head.headers().add("Transfer-Encoding", "chunked");
    }
    reply.headers().forEach(head.headers()::add);
    var _ = channel.write(head);
    writeFrom(
        channel,
        reply.body(),
        headOnly ? reply.body().length : 0,
        headOnly || reply.rest() == null,
        onSent);
  }

  /** Continues a streamed response. An empty part ends it. */
  static void writePart(Channel channel, byte[] part, Runnable onSent) {
    writeFrom(channel, part, 0, part.length == 0, onSent);
  }

  private static void writeFrom(
      Channel channel, byte[] body, int position, boolean endsResponse, Runnable onSent) {
    int length = Math.min(PIECE_BYTES, body.length - position);
    boolean last = position + length == body.length;
    ByteBuf piece = Unpooled.wrappedBuffer(body, position, length);
    channel
        .writeAndFlush(
            last && endsResponse
                ? new DefaultLastHttpContent(piece)
                : new DefaultHttpContent(piece))
        .addListener(written -> {
          if (!written.isSuccess()) {
            var _ = channel.close();
          } else if (last) {
            onSent.run();
          } else {
            channel
                .eventLoop()
                .execute(() -> writeFrom(channel, body, position + length, endsResponse, onSent));
          }
        });
  }
}
