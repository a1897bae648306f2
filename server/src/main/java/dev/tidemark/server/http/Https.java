package dev.tidemark.server.http;

import dev.tidemark.env.Shard;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.server.tls.ListenerTls;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Secures the HTTP listener's channels, and remembers their client certificates. */
public final class Https implements Consumer<Channel> {
  private static final Logger LOG = LoggerFactory.getLogger(Https.class);
  private static final AttributeKey<Optional<String>> PRINCIPAL =
      AttributeKey.valueOf("tidemark.tls.principal");

  private final ListenerTls tls;
  private final ClientErrorLogLimiter errors;

  public Https(ListenerTls tls, Shard loop) {
    this.tls = tls;
    this.errors = new ClientErrorLogLimiter(loop.clock(), loop.timers());
  }

  @Override
  public void accept(Channel channel) {
    tls.accept(
        channel,
        channel.attr(PRINCIPAL)::set,
        reason -> {
          if (errors.shouldLog(ClientErrorLogLimiter.Kind.TLS_FAILED)) {
            LOG.warn(
                "Closing the HTTP connection from {}: TLS failed: {}",
                channel.remoteAddress(),
                reason);
          }
        });
  }

  /** The name in the client's verified certificate, after {@code ssl.principal.mapping.rules}. */
  static Optional<String> principal(Channel channel) {
    return channel.hasAttr(PRINCIPAL) ? channel.attr(PRINCIPAL).get() : Optional.empty();
  }
}
