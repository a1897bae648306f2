package dev.tidemark.link;

import dev.tidemark.config.HostPort;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import java.io.IOException;
import java.util.List;

/**
 * One data shard's access to the sources of links. Addresses and credentials come only from here,
 * never from a request, so that no caller can make a broker connect to a host of its choice.
 */
@FunctionalInterface
public interface LinkDialers {
  /**
   * Loads a link's settings, and replies in a later event of the shard. The result is equal to the
   * last one unless the settings have changed. A failure's message names the cause and the remedy.
   */
  void load(String link, Reply<Access> reply);

  /**
   * How to reach a source.
   *
   * @param bootstrap at least one address
   */
  record Access(List<HostPort> bootstrap, Dialer dialer) {}

  /** For a broker that is not configured for links. */
  static LinkDialers none(Shard shard) {
    return (link, reply) ->
        shard.execute(() ->
            reply.fail(
                new IOException(
                    "tidemark.link.config.dir is not set. Set it on every broker, to a directory with %s.properties, and restart them."
                        .formatted(link))));
  }
}
