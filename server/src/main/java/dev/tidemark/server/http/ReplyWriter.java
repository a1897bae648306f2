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
   * Writes the response, and runs {@code onSent} once the socket has accepted all of it. Closes the
   * channel on a failure.
   */
  static void write(
      Channel channel, HttpReply reply, boolean headOnly, boolean keepAlive, Runnable onSent) {
    HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, reply.status());
    head.headers()
        .add("Content-Type", reply.contentType())
        .addInt("Content-Length", reply.body().length)
        .add("Date", HTTP_DATE.format(Instant.now()))
        .add("Cache-Control", "no-store")
        .add("X-Content-Type-Options", "nosniff")
        .add("Connection", keepAlive ? "keep-alive" : "close");
    reply.headers().forEach(head.headers()::add);
    var unused = channel.write(head);
    writeFrom(channel, reply.body(), headOnly ? reply.body().length : 0, onSent);
  }

  private static void writeFrom(Channel channel, byte[] body, int position, Runnable onSent) {
    int length = Math.min(PIECE_BYTES, body.length - position);
    boolean last = position + length == body.length;
    ByteBuf piece = Unpooled.wrappedBuffer(body, position, length);
    channel
        .writeAndFlush(last ? new DefaultLastHttpContent(piece) : new DefaultHttpContent(piece))
        .addListener(
            written -> {
              if (!written.isSuccess()) {
                var unused = channel.close();
              } else if (last) {
                onSent.run();
              } else {
                channel
                    .eventLoop()
                    .execute(() -> writeFrom(channel, body, position + length, onSent));
              }
            });
  }
}
